// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.config;

import java.nio.file.Path;

/// The unparsed value of one configuration key.
///
/// @param text the value as written, without surrounding whitespace
/// @param origin where the value was set (a file and line, an environment variable or a
///   command-line option), escaped for use in error messages
/// @param baseDirectory the absolute directory against which a relative path is resolved
record ConfigEntry(String text, String origin, Path baseDirectory) {

    /// Creates an entry whose paths are relative to the working directory.
    ConfigEntry(String text, String origin) {
        this(text, origin, Path.of("").toAbsolutePath());
    }
}
