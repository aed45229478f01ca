// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import dev.weir.common.RemoteLogState;

import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;

/// Identifies an object among those of its partition and kind. Ordered by version, then by epoch.
///
/// @param version the version of the remote log that the object was written for; not negative
/// @param leaderEpoch the epoch of the leader that wrote it; not negative
/// @param random any value that distinguishes it from others of the same version and epoch
public record ObjectId(long version, int leaderEpoch, long random) implements Comparable<ObjectId> {

    static final int BYTES = 20;

    private static final Pattern NAME = Pattern.compile("(\\d{19})-(\\d{10})-([0-9a-f]{16})");
    private static final Comparator<ObjectId> ORDER =
            Comparator.comparingLong(ObjectId::version)
                    .thenComparingInt(ObjectId::leaderEpoch)
                    .thenComparingLong(ObjectId::random);

    public ObjectId {
        if (version < 0 || leaderEpoch < 0) {
            throw new IllegalArgumentException(
                    "version "
                            + version
                            + " and leader epoch "
                            + leaderEpoch
                            + " must not be negative");
        }
    }

    /// Returns the id of the manifest of a remote log that is not empty.
    public static ObjectId manifestOf(RemoteLogState state) {
        return new ObjectId(state.version(), state.manifestEpoch(), state.manifestRandom());
    }

    /// Parses the result of [#toString]. Returns empty for any other name.
    public static Optional<ObjectId> parse(String name) {
        var parts = NAME.matcher(name);
        if (!parts.matches()) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    new ObjectId(
                            Long.parseLong(parts.group(1)),
                            Integer.parseInt(parts.group(2)),
                            HexFormat.fromHexDigitsToLong(parts.group(3))));
        } catch (NumberFormatException e) {
            return Optional.empty();
        }
    }

    static ObjectId readFrom(ByteBuffer in) {
        return new ObjectId(in.getLong(), in.getInt(), in.getLong());
    }

    void writeTo(ByteBuffer out) {
        out.putLong(version).putInt(leaderEpoch).putLong(random);
    }

    @Override
    public int compareTo(ObjectId other) {
        return ORDER.compare(this, other);
    }

    /// Returns the last name of the object's key. The numbers are padded, so names sort by version.
    @Override
    public String toString() {
        return padded(version, 19)
                + "-"
                + padded(leaderEpoch, 10)
                + "-"
                + HexFormat.of().toHexDigits(random);
    }

    private static String padded(long value, int digits) {
        var text = Long.toString(value);
        return "0".repeat(digits - text.length()) + text;
    }
}
