// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Thrown during decompression when a single record exceeds the maximum record size (see
/// [RecordLimits]), before the rest of the record is buffered.
final class RecordTooLargeException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int sizeBytes;

    RecordTooLargeException(int sizeBytes) {
        super(
                "a record of " + sizeBytes + " bytes exceeds the maximum record size",
                null,
                false,
                false);
        this.sizeBytes = sizeBytes;
    }

    int sizeBytes() {
        return sizeBytes;
    }
}
