// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import dev.weir.client.tls.TlsException;

import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.Properties;

/// Tells for which period a certificate was issued. Its dates are whole days apart, so other
/// periods are recorded in a file, by serial number. Not thread-safe.
record ValidityPeriods(Path file) {

    /// Returns the period. One that is neither whole days nor recorded is rounded up to days.
    Duration of(X509Certificate certificate) {
        var recorded = read().getProperty(serial(certificate));
        try {
            return recorded == null ? Keytool.wholeDays(certificate) : Duration.parse(recorded);
        } catch (DateTimeParseException e) {
            throw new TlsException(file + ": '" + recorded + "' is not a period such as PT1H", e);
        }
    }

    /// Records the period of a new certificate. Durable on return.
    void add(X509Certificate certificate, Duration period) {
        if (!period.equals(Keytool.wholeDays(certificate))) {
            CertificateFiles.write(file, text() + serial(certificate) + "=" + period + "\n");
        }
    }

    private Properties read() {
        var periods = new Properties();
        try {
            periods.load(new StringReader(text()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return periods;
    }

    private String text() {
        try {
            return Files.exists(file) ? Files.readString(file) : "";
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String serial(X509Certificate certificate) {
        return certificate.getSerialNumber().toString(16);
    }
}
