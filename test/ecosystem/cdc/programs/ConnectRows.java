import java.math.BigDecimal;
import java.nio.ByteBuffer;
import java.time.LocalDate;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;

/** What Debezium's connector tells of a row, in any of its versions, as a line of Changes. */
final class ConnectRows {
    private ConnectRows() {}

    static String line(Object key, Struct value) {
        Struct source = value.getStruct("source");
        String database = source.getString("db");
        String table = source.getString("table");
        if (value.getString("op").equals("t")) return Changes.statementLine(database, "TRUNCATE TABLE `" + table + "`");
        Changes.checkKey(table, key != null);
        return Changes.rowLine(database, table, row(value.getStruct("before")), row(value.getStruct("after")));
    }

    private static Map<String, Object> row(Struct columns) {
        if (columns == null) return null;
        Map<String, Object> row = new LinkedHashMap<>();
        for (Field field : columns.schema().fields()) {
            Object value = columns.get(field);
            row.put(field.name(), value == null ? null : value(String.valueOf(field.schema().name()), value));
        }
        return row;
    }

    private static Object value(String type, Object value) {
        switch (type) {
            case "io.debezium.time.Date": return LocalDate.ofEpochDay((Integer) value);
            case "io.debezium.time.Timestamp": return Changes.moment(1000 * (Long) value);
            case "io.debezium.time.MicroTimestamp": return Changes.moment((Long) value);
            case "io.debezium.time.ZonedTimestamp": return value.toString().replace("Z", "");
            case "io.debezium.time.MicroTime": return Changes.time((Long) value);
            case "io.debezium.data.Bits": return reversed(bytes(value));
            default:
        }
        if (value instanceof Boolean bit) return bit ? 1 : 0;
        if (value instanceof BigDecimal number) return number.toPlainString();
        if (value instanceof ByteBuffer || value instanceof byte[]) return bytes(value);
        return value.toString();
    }

    private static byte[] bytes(Object value) {
        if (value instanceof byte[] bytes) return bytes;
        ByteBuffer buffer = ((ByteBuffer) value).duplicate();
        byte[] bytes = new byte[buffer.remaining()];
        buffer.get(bytes);
        return bytes;
    }

    private static byte[] reversed(byte[] bytes) {
        byte[] reversed = new byte[bytes.length];
        for (int i = 0; i < bytes.length; i++) reversed[i] = bytes[bytes.length - 1 - i];
        return reversed;
    }
}
