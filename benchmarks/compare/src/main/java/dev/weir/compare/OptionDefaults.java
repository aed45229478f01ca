// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

/// Values of options that depend on others.
final class OptionDefaults {

    private static final double RUN_BYTES = 1.5e9;

    private OptionDefaults() {}

    /// Records of a run.
    ///
    /// @param requested 0: none, as many as make 1.5 GB
    static long records(long requested, int recordSize) {
        if (requested < 0 || recordSize < 1) {
            throw new ComparisonException("use --records and --record-size of 1 or more");
        }
        return requested > 0 ? requested : Math.round(RUN_BYTES / recordSize);
    }
}
