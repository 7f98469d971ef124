import io.debezium.embedded.Connect;
import io.debezium.engine.ChangeEvent;
import io.debezium.engine.DebeziumEngine;
import io.debezium.engine.DebeziumEngine.RecordCommitter;
import io.debezium.engine.spi.OffsetCommitPolicy;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;

/** Debezium's embedded engine: copies the tables, then follows the log. It keeps its place in files of its own. */
public final class Debezium {
    private static final String TOPICS = "source";
    private static boolean isInTransaction;

    public static void main(String[] arguments) throws Exception {
        Properties properties = properties(arguments);
        DebeziumEngine<ChangeEvent<SourceRecord, SourceRecord>> engine = DebeziumEngine.create(Connect.class)
                .using(properties)
                .using(OffsetCommitPolicy.always())
                .using((isSuccess, message, error) -> {
                    if (isSuccess) return;
                    System.err.println(message);
                    if (error != null) error.printStackTrace();
                    Runtime.getRuntime().halt(1);
                })
                .notifying(Debezium::handle)
                .build();
        ExecutorService executor = Executors.newSingleThreadExecutor();
        executor.execute(engine);
        Changes.awaitEndOfInput();
        engine.close();
        executor.shutdown();
        System.exit(0);
    }

    private static Properties properties(String[] arguments) {
        Path directory = Path.of(arguments[4]);
        Properties properties = new Properties();
        properties.putAll(Map.ofEntries(
                Map.entry("name", "follower"),
                Map.entry("connector.class", "io.debezium.connector.mysql.MySqlConnector"),
                Map.entry("offset.storage", "org.apache.kafka.connect.storage.FileOffsetBackingStore"),
                Map.entry("offset.storage.file.filename", directory.resolve("offsets").toString()),
                Map.entry("offset.flush.interval.ms", "0"),
                Map.entry("schema.history.internal", "io.debezium.storage.file.history.FileSchemaHistory"),
                Map.entry("schema.history.internal.file.filename", directory.resolve("history").toString()),
                Map.entry("database.hostname", arguments[0]),
                Map.entry("database.port", arguments[1]),
                Map.entry("database.user", arguments[2]),
                Map.entry("database.password", arguments[3]),
                Map.entry("database.server.id", "3101"),
                Map.entry("database.include.list", "followed.*"),
                Map.entry("topic.prefix", TOPICS)));
        // what leaves out or rounds nothing
        properties.putAll(Map.of(
                "include.schema.changes", "true",
                "skipped.operations", "none",
                "tombstones.on.delete", "false",
                "provide.transaction.metadata", "true",
                "bigint.unsigned.handling.mode", "precise",
                "decimal.handling.mode", "string",
                "poll.interval.ms", "50"));
        return properties;
    }

    private static void handle(
            List<ChangeEvent<SourceRecord, SourceRecord>> events, RecordCommitter<ChangeEvent<SourceRecord, SourceRecord>> committer)
            throws InterruptedException {
        for (ChangeEvent<SourceRecord, SourceRecord> event : events) {
            SourceRecord record = event.value();
            if (record.value() instanceof Struct value) print(record.topic(), record.key(), value);
            committer.markProcessed(event);
        }
        if (!isInTransaction) Changes.commit("");
        committer.markBatchFinished();
    }

    private static void print(String topic, Object key, Struct value) {
        if (topic.equals(TOPICS)) {
            // Debezium cuts off the end of the versioned comment in which SHOW CREATE TABLE prints partitions.
            String ddl = value.getString("ddl");
            boolean isCut = ddl.lastIndexOf("/*!") > ddl.lastIndexOf("*/");
            Changes.statement(value.getString("databaseName"), isCut ? ddl + " */" : ddl);
        } else if (topic.equals(TOPICS + ".transaction")) {
            isInTransaction = value.getString("status").equals("BEGIN");
            if (!isInTransaction) Changes.commit("");
        } else {
            Changes.print(ConnectRows.line(key, value));
        }
    }
}
