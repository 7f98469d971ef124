import io.debezium.document.Document;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.cdc.connectors.mysql.source.MySqlSource;
import org.apache.flink.cdc.connectors.mysql.source.utils.RecordUtils;
import org.apache.flink.cdc.debezium.DebeziumDeserializationSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.table.catalog.ObjectPath;
import org.apache.flink.util.Collector;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;

/**
 * Flink CDC in a cluster of one process: two readers copy the tables in small chunks, while they change, then one follows the
 * log. A position is the folder of the checkpoint whose changes were printed last.
 */
public final class Flink {
    private static final int READERS = 2;

    public static void main(String[] arguments) throws Exception {
        Path checkpoints = Path.of(arguments[4]).resolve("checkpoints");
        boolean goesOn = arguments[5].startsWith(checkpoints.toString());
        if (!goesOn) printDefinitions(arguments);
        Configuration settings = Configuration.fromMap(Map.of(
                "jobmanager.bind-host", "127.0.0.1",
                "execution.checkpointing.interval", "500 ms",
                "execution.checkpointing.dir", checkpoints.toUri().toString(),
                "execution.checkpointing.externalized-checkpoint-retention", "RETAIN_ON_CANCELLATION",
                "execution.checkpointing.num-retained", "50"));
        if (goesOn) settings.setString("execution.state-recovery.path", Path.of(arguments[5]).toUri().toString());
        StreamExecutionEnvironment environment = StreamExecutionEnvironment.createLocalEnvironment(READERS, settings);
        environment
                .fromSource(source(arguments), WatermarkStrategy.noWatermarks(), "tables")
                .uid("tables")
                .process(new CheckpointPrinter(checkpoints.toString(), goesOn ? arguments[5] : ""))
                .setParallelism(1)
                .uid("printer")
                .sinkTo(new DiscardingSink<>());
        environment.executeAsync();
        Changes.awaitEndOfInput();
        System.exit(0);
    }

    private static MySqlSource<String> source(String[] arguments) {
        Properties properties = new Properties();
        // what leaves out or rounds nothing
        properties.putAll(Map.of(
                "skipped.operations", "none",
                "bigint.unsigned.handling.mode", "precise",
                "decimal.handling.mode", "string"));
        return MySqlSource.<String>builder()
                .hostname(arguments[0])
                .port(Integer.parseInt(arguments[1]))
                .username(arguments[2])
                .password(arguments[3])
                .serverId("3110-3119")
                .serverTimeZone("UTC")
                .databaseList("followed.*")
                .tableList("followed.*\\..*")
                .splitSize(10)
                .chunkKeyColumn(new ObjectPath("followed", "journal"), "step")
                .includeSchemaChanges(true)
                .heartbeatInterval(Duration.ofSeconds(1), true)
                .debeziumProperties(properties)
                .deserializer(new Lines())
                .build();
    }

    /** The tables that are there: it tells only of those that come later. */
    private static void printDefinitions(String[] arguments) throws SQLException {
        String url = "jdbc:mysql://" + arguments[0] + ":" + arguments[1] + "/followed?allowPublicKeyRetrieval=true&sslMode=DISABLED";
        try (Connection connection = DriverManager.getConnection(url, arguments[2], arguments[3])) {
            Changes.statement("", column(connection, "SHOW CREATE DATABASE followed", 2).get(0));
            for (String table : column(connection, "SHOW TABLES", 1)) {
                Changes.statement("followed", column(connection, "SHOW CREATE TABLE `" + table + "`", 2).get(0));
            }
        }
    }

    private static List<String> column(Connection connection, String query, int number) throws SQLException {
        List<String> values = new ArrayList<>();
        try (ResultSet rows = connection.createStatement().executeQuery(query)) {
            while (rows.next()) values.add(rows.getString(number));
        }
        return values;
    }

    private static final class Lines implements DebeziumDeserializationSchema<String> {
        @Override
        public void deserialize(SourceRecord record, Collector<String> lines) throws Exception {
            Struct value = (Struct) record.value();
            if (RecordUtils.isHeartbeatEvent(record)) {
                lines.collect(CheckpointPrinter.FOLLOWS);
            } else if (RecordUtils.isSchemaChangeEvent(record)) {
                Document definition = RecordUtils.getHistoryRecord(record).document();
                String database = definition.getString("databaseName");
                // new databases are not told of, their tables are
                lines.collect(Changes.statementLine("", "CREATE DATABASE IF NOT EXISTS `" + database + "`"));
                lines.collect(Changes.statementLine(database, definition.getString("ddl")));
            } else {
                lines.collect(ConnectRows.line(record.key(), value));
            }
        }

        @Override
        public TypeInformation<String> getProducedType() {
            return Types.STRING;
        }
    }
}
