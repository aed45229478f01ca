// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

/// Thrown during decompression when the records of a batch exceed the limit on their decompressed
/// size, normally [RecordLimits#MAX_BATCH_BYTES].
public final class DecompressedSizeExceededException extends RecordFormatException {

    private final int compressedBytes;
    private final long limitBytes;

    DecompressedSizeExceededException(int compressedBytes, long limitBytes) {
        super(
                compressedBytes
                        + " bytes of compressed records decompress to more than the limit of "
                        + limitBytes
                        + " bytes");
        this.compressedBytes = compressedBytes;
        this.limitBytes = limitBytes;
    }

    /// Returns the size of the compressed records, in bytes.
    public int compressedBytes() {
        return compressedBytes;
    }

    /// Returns the limit that was exceeded, in bytes.
    public long limitBytes() {
        return limitBytes;
    }
}
