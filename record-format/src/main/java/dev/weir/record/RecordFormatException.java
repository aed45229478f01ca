// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Thrown when a record batch is corrupt or too large to decompress. The message contains only
/// numbers and field names, never record content.
public abstract sealed class RecordFormatException extends RuntimeException
        permits CorruptBatchException, DecompressedSizeExceededException {

    RecordFormatException(String message) {
        super(message);
    }

    RecordFormatException(String message, Throwable cause) {
        super(message, cause);
    }
}
