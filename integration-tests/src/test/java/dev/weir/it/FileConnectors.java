// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.sink.SinkConnector;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.sink.SinkTask;
import org.apache.kafka.connect.source.SourceConnector;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/// Connectors for Kafka Connect that copy the lines of a file to a topic and back. Maven Central
/// does not have Kafka's own file connectors for every version. Connect finds these through
/// `META-INF/services`.
public final class FileConnectors {

    private static final String VERSION = "1";

    private FileConnectors() {}

    /// Writes each line of the setting `file` to the setting `topic`, once.
    public static final class Source extends SourceConnector {
        private Map<String, String> settings = Map.of();

        @Override
        public String version() {
            return VERSION;
        }

        @Override
        public ConfigDef config() {
            return new ConfigDef();
        }

        @Override
        public void start(Map<String, String> settings) {
            this.settings = settings;
        }

        @Override
        public Class<? extends Task> taskClass() {
            return ReadTask.class;
        }

        @Override
        public List<Map<String, String>> taskConfigs(int maxTasks) {
            return List.of(settings);
        }

        @Override
        public void stop() {}
    }

    /// The task of [Source].
    public static final class ReadTask extends SourceTask {
        private final BlockingQueue<SourceRecord> unsent = new LinkedBlockingQueue<>();

        @Override
        public String version() {
            return VERSION;
        }

        @Override
        public void start(Map<String, String> settings) {
            var file = settings.get("file");
            try {
                for (var line : Files.readAllLines(Path.of(file))) {
                    unsent.add(
                            new SourceRecord(
                                    Map.of("file", file),
                                    Map.of("line", unsent.size()),
                                    settings.get("topic"),
                                    Schema.STRING_SCHEMA,
                                    line));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public List<SourceRecord> poll() throws InterruptedException {
            var next = unsent.poll(1, TimeUnit.SECONDS);
            return next == null ? List.of() : List.of(next);
        }

        @Override
        public void stop() {}
    }

    /// Appends the value of each record to the setting `file`, as a line.
    public static final class Sink extends SinkConnector {
        private Map<String, String> settings = Map.of();

        @Override
        public String version() {
            return VERSION;
        }

        @Override
        public ConfigDef config() {
            return new ConfigDef();
        }

        @Override
        public void start(Map<String, String> settings) {
            this.settings = settings;
        }

        @Override
        public Class<? extends Task> taskClass() {
            return WriteTask.class;
        }

        @Override
        public List<Map<String, String>> taskConfigs(int maxTasks) {
            return List.of(settings);
        }

        @Override
        public void stop() {}
    }

    /// The task of [Sink].
    public static final class WriteTask extends SinkTask {
        private Map<String, String> settings = Map.of();

        @Override
        public String version() {
            return VERSION;
        }

        @Override
        public void start(Map<String, String> settings) {
            this.settings = settings;
        }

        @Override
        public void put(Collection<SinkRecord> records) {
            var lines = records.stream().map(record -> String.valueOf(record.value())).toList();
            try {
                Files.write(Path.of(settings.get("file")), lines, CREATE, APPEND);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void stop() {}
    }
}
