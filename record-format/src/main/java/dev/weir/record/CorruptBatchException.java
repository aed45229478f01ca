// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Thrown when a record batch violates the layout of [RecordBatchFormat], fails its CRC check or
/// cannot be decompressed.
public final class CorruptBatchException extends RecordFormatException {

    public CorruptBatchException(String message) {
        super(message);
    }

    public CorruptBatchException(String message, Throwable cause) {
        super(message, cause);
    }
}
