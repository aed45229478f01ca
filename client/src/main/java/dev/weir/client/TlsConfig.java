// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.nio.file.Path;
import java.util.Optional;

/// The certificates with which a client connects over TLS. Immutable.
///
/// @param directory a directory with any of the following PEM files, or empty for none of them.
///   `ca.crt` holds the trusted certificate authorities; without it, those of the JDK are trusted.
///   `tls.crt` and `tls.key` hold the client's certificate and its unencrypted key. The files are
///   read again for every new connection.
public record TlsConfig(Optional<Path> directory) {}
