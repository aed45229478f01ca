// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

/// Computes the defaults of benchmark options that depend on other options.
final class OptionDefaults {

    private static final double RUN_BYTES = 1.5e9;

    private OptionDefaults() {}

    /// Returns the number of records per run.
    ///
    /// @param requested the option's value, or 0 for enough records to total 1.5 GB
    static long records(long requested, int recordSize) {
        if (requested < 0 || recordSize < 1) {
            throw new ComparisonException("use --records and --record-size of 1 or more");
        }
        return requested > 0 ? requested : Math.round(RUN_BYTES / recordSize);
    }
}
