// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

/// Counts, by type, the acknowledgements of a record that were refused because they came from
/// [UnverifiedMembers]. Every unfinished record has these counts, so they share one `int`, with a
/// byte for each type. That value is also stored. Stateless.
final class RefusalCounts {

    /// The value at which a count stops. No record needs more refusals to be confirmed.
    static final int MAX = 0xff;

    private RefusalCounts() {}

    static int get(int counts, Acknowledgement.Type type) {
        return (counts >>> shift(type)) & MAX;
    }

    static int increment(int counts, Acknowledgement.Type type) {
        return get(counts, type) == MAX ? counts : counts + (1 << shift(type));
    }

    static int total(int counts) {
        int total = 0;
        for (int rest = counts; rest != 0; rest >>>= Byte.SIZE) {
            total += rest & MAX;
        }
        return total;
    }

    static int highest(int counts) {
        int highest = 0;
        for (int rest = counts; rest != 0; rest >>>= Byte.SIZE) {
            highest = Math.max(highest, rest & MAX);
        }
        return highest;
    }

    private static int shift(Acknowledgement.Type type) {
        return switch (type) {
            case ACCEPT -> 0;
            case RELEASE -> 8;
            case REJECT -> 16;
            case GAP -> 24;
            case RENEW, UNDELIVERED ->
                    throw new IllegalArgumentException(type + " needs no verification");
        };
    }
}
