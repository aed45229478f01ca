// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// A record above [RecordLimits#MAX_RECORD_BYTES], found before memory was taken for it.
final class RecordTooLargeException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final int sizeBytes;

    RecordTooLargeException(int sizeBytes) {
        super("a record of " + sizeBytes + " bytes", null, false, false);
        this.sizeBytes = sizeBytes;
    }

    int sizeBytes() {
        return sizeBytes;
    }
}
