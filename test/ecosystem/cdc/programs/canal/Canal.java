import com.alibaba.otter.canal.filter.aviater.AviaterRegexFilter;
import com.alibaba.otter.canal.parse.inbound.mysql.MysqlEventParser;
import com.alibaba.otter.canal.parse.index.MemoryLogPositionManager;
import com.alibaba.otter.canal.parse.support.AuthenticationInfo;
import com.alibaba.otter.canal.protocol.CanalEntry.Column;
import com.alibaba.otter.canal.protocol.CanalEntry.Entry;
import com.alibaba.otter.canal.protocol.CanalEntry.EntryType;
import com.alibaba.otter.canal.protocol.CanalEntry.Header;
import com.alibaba.otter.canal.protocol.CanalEntry.RowChange;
import com.alibaba.otter.canal.protocol.CanalEntry.RowData;
import com.alibaba.otter.canal.protocol.position.EntryPosition;
import com.alibaba.otter.canal.sink.AbstractCanalEventSink;
import com.google.protobuf.InvalidProtocolBufferException;
import java.math.BigInteger;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Canal's parser with its history of definitions. A position is FILE:OFFSET:MILLISECONDS:SERVER. */
public final class Canal {
    public static void main(String[] arguments) throws Exception {
        String[] place = arguments[5].split(":");
        long server = place.length > 3 ? Long.parseLong(place[3]) : 0;
        MysqlEventParser parser = new MysqlEventParser();
        parser.setDestination("follower");
        parser.setSlaveId(3102);
        parser.setDetectingEnable(false);
        InetSocketAddress address = new InetSocketAddress(arguments[0], Integer.parseInt(arguments[1]));
        parser.setMasterInfo(new AuthenticationInfo(address, arguments[2], arguments[3], "information_schema"));
        parser.setMasterPosition(new EntryPosition(place[0], Long.parseLong(place[1]), Long.parseLong(place[2]), server));
        MemoryLogPositionManager positions = new MemoryLogPositionManager();
        positions.start();
        parser.setLogPositionManager(positions);
        parser.setEventFilter(new AviaterRegexFilter("followed.*\\..*"));
        parser.setTableMetaTSDBFactory(new DefinitionHistory(Path.of(arguments[4])));
        parser.setTsdbJdbcUrl("");
        parser.setTsdbJdbcUserName("");
        parser.setTsdbJdbcPassword("");
        parser.setEnableTsdb(true);
        parser.setEventSink(new Printer());
        parser.start();
        Changes.awaitEndOfInput();
        System.exit(0);
    }

    private static final class Printer extends AbstractCanalEventSink<List<Entry>> {
        @Override
        public boolean sink(List<Entry> entries, InetSocketAddress address, String destination) {
            try {
                for (Entry entry : entries) print(entry);
                return true;
            } catch (InvalidProtocolBufferException error) {
                throw new IllegalStateException(error);
            }
        }
    }

    private static void print(Entry entry) throws InvalidProtocolBufferException {
        Header header = entry.getHeader();
        boolean isEnd = entry.getEntryType() == EntryType.TRANSACTIONEND;
        if (entry.getEntryType() == EntryType.ROWDATA) {
            RowChange change = RowChange.parseFrom(entry.getStoreValue());
            if (change.getIsDdl()) {
                Changes.statement(change.getDdlSchemaName(), change.getSql());
                isEnd = true;
            }
            for (RowData row : change.getRowDatasList()) {
                List<Column> image = row.getAfterColumnsCount() > 0 ? row.getAfterColumnsList() : row.getBeforeColumnsList();
                Changes.checkKey(header.getTableName(), image.stream().anyMatch(Column::getIsKey));
                Changes.row(header.getSchemaName(), header.getTableName(), row(row.getBeforeColumnsList()), row(row.getAfterColumnsList()));
            }
        }
        if (!isEnd) return;
        long end = header.getLogfileOffset() + header.getEventLength();
        Changes.commit(header.getLogfileName() + ":" + end + ":" + header.getExecuteTime() + ":" + header.getServerId());
    }

    private static Map<String, Object> row(List<Column> columns) {
        if (columns.isEmpty()) return null;
        Map<String, Object> row = new LinkedHashMap<>();
        for (Column column : columns) row.put(column.getName(), column.getIsNull() ? null : value(column));
        return row;
    }

    private static Object value(Column column) {
        String type = column.getMysqlType().toLowerCase();
        String value = column.getValue();
        if (type.startsWith("enum") || type.startsWith("set")) return Long.valueOf(value);
        if (type.startsWith("bit")) return bits(new BigInteger(value).toByteArray());
        return type.contains("blob") || type.contains("binary") ? value.getBytes(StandardCharsets.ISO_8859_1) : value;
    }

    /** Without the byte for a sign. */
    private static byte[] bits(byte[] bytes) {
        return bytes.length > 8 ? Arrays.copyOfRange(bytes, 1, bytes.length) : bytes;
    }
}
