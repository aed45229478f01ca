// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import java.util.OptionalLong;

/// Formats and parses the names of the files in a partition's directory.
///
/// | name | content |
/// |---|---|
/// | `%020d.log` | the batches from this base offset; named as in Kafka, so that Kafka's tools can read it |
/// | `%020d.sidecar` | the segment's identity, index and end; see [SegmentSidecar] |
/// | `%020d.producers` | the producer snapshot at this offset |
/// | `%020d.<checksum>.aborted` | a chunk of the aborted index, up to the marker at this offset |
/// | `<name>.<nonce>.gone` | a file that was removed from the log and awaits deletion |
/// | `<nonce>.prepared` | preallocated space for the next segment, or a segment that is being rebuilt |
/// | `<name>.<nonce>.cleaned` | a compacted segment that is not installed yet |
public final class SegmentFileNames {

    public static final String LOG = ".log";
    public static final String SIDECAR = ".sidecar";
    public static final String PRODUCERS = ".producers";
    public static final String ABORTED = ".aborted";
    public static final String DELETED = ".gone";
    public static final String PREALLOCATED = ".prepared";
    public static final String CLEANED = ".cleaned";

    private static final int DIGITS = 20;

    private SegmentFileNames() {}

    /// Returns the file name for an offset.
    ///
    /// @param suffix [#LOG], [#SIDECAR] or [#PRODUCERS]
    public static String of(long offset, String suffix) {
        var digits = Long.toString(offset);
        return "0".repeat(DIGITS - digits.length()) + digits + suffix;
    }

    /// Returns the offset in a name that [#of] produces with this suffix, or empty for any other
    /// name.
    public static OptionalLong offsetIn(String name, String suffix) {
        if (name.length() != DIGITS + suffix.length() || !name.endsWith(suffix)) {
            return OptionalLong.empty();
        }
        var offset = 0L;
        for (var i = 0; i < DIGITS; i++) {
            var digit = name.charAt(i) - '0';
            if (digit < 0 || digit > 9 || offset > (Long.MAX_VALUE - digit) / 10) {
                return OptionalLong.empty();
            }
            offset = offset * 10 + digit;
        }
        return OptionalLong.of(offset);
    }
}
