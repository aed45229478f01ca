// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import java.util.List;
import java.util.Set;

/// The topic keys that select the codec with which batches are stored (KIP-390). Stateless.
public final class CompressionConfigKeys {

    /// The value of [#TYPE] with which batches are stored as they were sent.
    public static final String PRODUCER = "producer";

    /// The codec of the stored batches. `none` is a synonym of `uncompressed`.
    public static final ConfigKey TYPE =
            key(
                    "compression.type",
                    new ConfigKey.Type.Choice(
                            List.of(
                                    PRODUCER,
                                    "uncompressed",
                                    "none",
                                    "gzip",
                                    "snappy",
                                    "lz4",
                                    "zstd")),
                    PRODUCER,
                    "The codec with which new batches are stored. `producer` keeps the codec that"
                            + " the producer chose. With any other value, the node converts the"
                            + " batches that have another codec, and `max.message.bytes` applies"
                            + " both before and after the conversion.");

    public static final ConfigKey GZIP_LEVEL = level("gzip", -1, 9, -1);
    public static final ConfigKey LZ4_LEVEL = level("lz4", 1, 17, 9);
    public static final ConfigKey ZSTD_LEVEL = level("zstd", -131_072, 22, 3);

    static final List<ConfigKey> ALL = List.of(TYPE, GZIP_LEVEL, LZ4_LEVEL, ZSTD_LEVEL);

    private CompressionConfigKeys() {}

    private static ConfigKey level(String codec, int min, int max, int defaultLevel) {
        return key(
                "compression." + codec + ".level",
                new ConfigKey.Type.WholeNumber(min, max),
                Integer.toString(defaultLevel),
                "The level at which a node compresses batches for `compression.type="
                        + codec
                        + "`. A batch that already has this codec is not compressed again.");
    }

    private static ConfigKey key(String name, ConfigKey.Type type, String defaultText, String doc) {
        return new ConfigKey(
                name, type, "", defaultText, false, Set.of(ConfigKey.Level.TOPIC), doc);
    }
}
