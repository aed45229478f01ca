// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.address.HostPort;
import dev.weir.cli.argument.SmallFiles;

import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/// The addresses of the source Kafka cluster and the settings for connecting to it. Kafka's client
/// library interprets the settings, as it does for `--command-config` of Kafka's tools.
///
/// The file may use the `config.providers` that Kafka includes, which keep passwords out of it.
///
/// @param bootstrap one or more broker addresses, which take the place of `bootstrap.servers`
/// @param client the settings of the Kafka client. They include passwords, which `toString` does
///   not reveal.
public record SourceClientConfig(List<HostPort> bootstrap, AdminClientConfig client) {

    /// Reads and validates a client properties file.
    ///
    /// @param file `null` for plaintext without authentication
    /// @throws MigrationException if the file cannot be read or has an invalid value
    public static SourceClientConfig read(List<HostPort> bootstrap, @Nullable Path file) {
        try {
            var settings = new HashMap<Object, Object>();
            if (file != null) {
                var properties = new Properties();
                properties.load(new ByteArrayInputStream(SmallFiles.read(file)));
                settings.putAll(properties);
            }
            if ("OAUTHBEARER".equals(settings.get("sasl.mechanism"))) {
                var url = settings.get("sasl.oauthbearer.token.endpoint.url");
                // Kafka's login would hide the cause of a failure.
                var _ = TokenFileLogin.read(TokenFileLogin.tokenFile(url));
                settings.put("sasl.login.callback.handler.class", TokenFileLogin.class);
            }
            settings.putIfAbsent("client.id", "weir-migrate");
            settings.putIfAbsent("socket.connection.setup.timeout.ms", "5000");
            // Kafka rejects an API timeout that is shorter than the request timeout.
            if (settings.putIfAbsent("request.timeout.ms", "15000") == null) {
                settings.putIfAbsent("default.api.timeout.ms", "30000");
            }
            settings.putAll(Map.of("metric.reporters", "", "enable.metrics.push", "false"));
            settings.put("bootstrap.servers", bootstrap.stream().map(HostPort::toString).toList());
            return new SourceClientConfig(List.copyOf(bootstrap), new AdminClientConfig(settings));
        } catch (NoSuchFileException e) {
            throw MigrationException.fatal("there is no file " + file + " (--from-config)", e);
        } catch (IOException | KafkaException | IllegalArgumentException e) {
            throw invalid(e);
        }
    }

    /// Converts a failure to apply the settings. The cause is not kept, because Kafka quotes parts
    /// of a malformed setting, which may be parts of a password.
    static MigrationException invalid(Throwable failure) {
        return MigrationException.fatal(
                "--from-config: "
                        + MigrationException.describe(failure)
                                .replaceAll("'.*' in JAAS config", "[hidden] in sasl.jaas.config")
                                .replaceAll("(?i)(password|secret)\\s*=.*", "$1=[hidden]"));
    }
}
