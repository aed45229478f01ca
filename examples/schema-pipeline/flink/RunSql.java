// SPDX-License-Identifier: Apache-2.0
import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.TableResult;
import org.apache.flink.types.Row;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Runs files of Flink SQL in this process, so that the example needs no Flink cluster.
///
/// A statement ends with a semicolon at the end of a line, and finishes before the next one starts.
/// `${BOOTSTRAP}` and `${REGISTRY}` are replaced with the environment variables of those names.
public class RunSql {

    private static final Map<String, String> SETTINGS =
            Map.of(
                    "parallelism.default", "1",
                    "rest.bind-address", "127.0.0.1",
                    "jobmanager.bind-host", "127.0.0.1",
                    // Debezium can repeat changes after a restart.
                    "table.exec.source.cdc-events-duplicate", "true");

    public static void main(String[] files) throws Exception {
        var tables = TableEnvironment.create(Configuration.fromMap(SETTINGS));
        for (var file : files) {
            var script =
                    Files.readString(Path.of(file))
                            .replace("${BOOTSTRAP}", System.getenv("BOOTSTRAP"))
                            .replace("${REGISTRY}", System.getenv("REGISTRY"));
            for (var statement : script.split("(?m);$\\s*")) {
                var result = tables.executeSql(statement);
                if (statement.matches("(?i)(\\s|--.*\\n)*(SELECT|WITH)\\b(?s).*")) {
                    printFinalRows(result);
                } else {
                    result.await();
                }
            }
        }
    }

    /// Prints the rows that remain after all insertions, updates and deletions of a query's result.
    private static void printFinalRows(TableResult result) throws Exception {
        var rows = new ArrayList<String>();
        try (var changes = result.collect()) {
            while (changes.hasNext()) {
                var row = changes.next();
                switch (row.getKind()) {
                    case INSERT, UPDATE_AFTER -> rows.add(format(row));
                    case DELETE, UPDATE_BEFORE -> rows.remove(format(row));
                }
            }
        }
        rows.stream().sorted().forEach(System.out::println);
    }

    private static String format(Row row) {
        return IntStream.range(0, row.getArity())
                .mapToObj(column -> String.valueOf(row.getField(column)))
                .collect(Collectors.joining(" | "));
    }
}
