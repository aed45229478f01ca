// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/// Builds the TLS settings of a Kafka client from a *profile*: a directory that contains `ca.crt`
/// and, optionally, the client's `tls.crt` and `tls.key`.
public final class KafkaTlsSettings {

    private KafkaTlsSettings() {}

    /// Returns modifiable settings for TLS without SASL, with the profile's certificate if it has
    /// one.
    public static Map<String, Object> of(String bootstrap, Path profile) {
        var config = new HashMap<String, Object>();
        config.put("bootstrap.servers", bootstrap);
        config.put("security.protocol", "SSL");
        config.put("ssl.truststore.type", "PEM");
        config.put("ssl.truststore.certificates", read(profile.resolve("ca.crt")));
        if (Files.exists(profile.resolve("tls.crt"))) {
            config.put("ssl.keystore.type", "PEM");
            config.put("ssl.keystore.certificate.chain", read(profile.resolve("tls.crt")));
            config.put("ssl.keystore.key", read(profile.resolve("tls.key")));
        }
        return config;
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
