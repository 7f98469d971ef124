import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.HexFormat;
import java.util.Map;

/** Prints changes as change-applier.ts reads them, one JSON object a line. Values are null, text, numbers or bytes. */
final class Changes {
    private static final PrintStream OUT =
            new PrintStream(new BufferedOutputStream(new FileOutputStream(FileDescriptor.out), 1 << 16), false, StandardCharsets.UTF_8);

    private Changes() {}

    static void row(String database, String table, Map<String, Object> before, Map<String, Object> after) {
        print(rowLine(database, table, before, after));
    }

    static void statement(String database, String statement) {
        print(statementLine(database, statement));
    }

    static synchronized void print(String line) {
        OUT.println(line);
    }

    static synchronized void commit(String position) {
        StringBuilder line = new StringBuilder("{\"commit\":");
        text(line, position);
        OUT.println(line.append('}'));
        OUT.flush();
    }

    static String rowLine(String database, String table, Map<String, Object> before, Map<String, Object> after) {
        StringBuilder line = new StringBuilder("{\"database\":");
        text(line, database);
        line.append(",\"table\":");
        text(line, table);
        if (before != null) values(line.append(",\"before\":"), before);
        if (after != null) values(line.append(",\"after\":"), after);
        return line.append('}').toString();
    }

    static String statementLine(String database, String statement) {
        StringBuilder line = new StringBuilder("{\"database\":");
        text(line, database == null ? "" : database);
        line.append(",\"statement\":");
        text(line, statement);
        return line.append('}').toString();
    }

    /** Whoever started this program ends it by closing its input. */
    static void awaitEndOfInput() throws IOException {
        while (System.in.read() >= 0) {}
    }

    /** Of microseconds since 1970. */
    static LocalDateTime moment(long microseconds) {
        long seconds = Math.floorDiv(microseconds, 1_000_000L);
        return LocalDateTime.ofInstant(Instant.ofEpochSecond(seconds, 1000 * Math.floorMod(microseconds, 1_000_000L)), ZoneOffset.UTC);
    }

    /** Of microseconds. */
    static String time(long microseconds) {
        long size = Math.abs(microseconds);
        long seconds = size / 1_000_000;
        String sign = microseconds < 0 ? "-" : "";
        return String.format("%s%02d:%02d:%02d.%06d", sign, seconds / 3600, seconds / 60 % 60, seconds % 60, size % 1_000_000);
    }

    private static void values(StringBuilder line, Map<String, Object> row) {
        char before = '{';
        for (Map.Entry<String, Object> column : row.entrySet()) {
            text(line.append(before), column.getKey());
            Object value = column.getValue();
            line.append(':');
            if (value == null || value instanceof Number) line.append(value);
            else if (value instanceof byte[] bytes) line.append("{\"hex\":\"").append(HexFormat.of().formatHex(bytes)).append("\"}");
            else text(line, value.toString());
            before = ',';
        }
        line.append(before == '{' ? "{}" : "}");
    }

    private static void text(StringBuilder line, String text) {
        line.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') line.append('\\').append(c);
            else if (c < ' ' || c == 0x2028 || c == 0x2029) line.append(String.format("\\u%04x", (int) c));
            else line.append(c);
        }
        line.append('"');
    }

    /** Ends the program if an event of a table with a global primary key has no key. */
    static void checkKey(String table, boolean hasKey) {
        if (hasKey || !table.endsWith("_global_primary")) return;
        System.err.println("an event of " + table + " has no key");
        Runtime.getRuntime().halt(1);
    }
}
