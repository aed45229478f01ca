// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import java.util.Locale;
import java.util.Optional;

/// The compression codec of a record batch. Each codec uses the same framing as Kafka's clients.
///
/// The libraries for Snappy and Zstandard contain native code. On a platform for which they have
/// none, only Snappy falls back to Java.
public enum Compression {
    NONE(0),
    /// The gzip format (RFC 1952), implemented by the JDK.
    GZIP(1),
    /// Snappy blocks in the stream framing of snappy-java. A single unframed block can also be
    /// read.
    SNAPPY(2),
    /// The LZ4 frame format with independent blocks.
    LZ4(3),
    /// The Zstandard format (RFC 8878).
    ZSTD(4);

    private static final Compression[] BY_ID = values();

    private final int id;

    Compression(int id) {
        this.id = id;
    }

    /// Returns the codec ID that is stored in bits 0-2 of a batch's attributes.
    public int id() {
        return id;
    }

    /// Returns the lower-case name used in configuration and on the command line.
    public String lowerCaseName() {
        return name().toLowerCase(Locale.ROOT);
    }

    /// Returns the codec with the given [#id], or empty if the ID is unknown.
    public static Optional<Compression> forId(int id) {
        return id >= 0 && id < BY_ID.length ? Optional.of(BY_ID[id]) : Optional.empty();
    }

    /// Loads this codec's native library now, instead of with the first batch that needs it.
    ///
    /// @throws LinkageError if the library cannot be loaded
    public void preload() {
        Codecs.compress(this, new byte[1], 0, 1);
    }
}
