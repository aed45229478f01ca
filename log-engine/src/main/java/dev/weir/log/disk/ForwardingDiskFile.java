// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/// A base for [DiskFile] decorators that change how a file is written. All other calls are passed
/// to the underlying file.
abstract class ForwardingDiskFile implements DiskFile {

    /// The underlying file.
    final DiskFile file;

    ForwardingDiskFile(DiskFile file) {
        this.file = file;
    }

    @Override
    public Path path() {
        return file.path();
    }

    @Override
    public long sizeBytes() {
        return file.sizeBytes();
    }

    @Override
    public int read(long position, ByteBuffer destination) {
        return file.read(position, destination);
    }

    @Override
    public void flush() {
        file.flush();
    }

    @Override
    public void trimTo(long sizeBytes) {
        file.trimTo(sizeBytes);
    }

    @Override
    public MappedBytes map(long bytes) {
        return file.map(bytes);
    }

    @Override
    public void close() {
        file.close();
    }
}
