// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.nio.file.Path;
import java.util.Optional;

/// The certificates with which a client connects over TLS. Immutable.
///
/// @param directory a directory with any of the following PEM files, or empty to use none of these
///   files. `ca.crt` holds the trusted certificate authorities; without it, the JDK's default
///   authorities are trusted. `tls.crt` and `tls.key` hold the client's certificate and its
///   unencrypted key. The files are read again for every new connection.
public record TlsConfig(Optional<Path> directory) {}
