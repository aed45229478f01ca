// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.function.LongConsumer;

/// An open file of a [Disk], with positional reads and writes, flushing and memory mapping.
///
/// Any number of readers can run concurrently with a single writer. [#flush] can run concurrently
/// with writes, but covers only those that returned before it began.
///
/// Methods throw the exceptions described in [Disk], and
/// [dev.weir.log.error.LogException.LogClosedException] after [#close].
public interface DiskFile extends AutoCloseable {

    /// The unit in which reads fail. A write that covers only a part of a page has to read the rest
    /// first, so an unreadable page can only be overwritten as a whole.
    int PAGE_BYTES = 4_096;

    /// Returns the path with which the file was opened, even if it has since been renamed.
    Path path();

    /// Returns the size in bytes, including unflushed growth.
    long sizeBytes();

    /// Extends the file with allocated, zero-filled space. Later writes into that space cannot fail
    /// for lack of disk space, and flushing them changes no file system metadata.
    ///
    /// The new size and the zeros are durable after [#flush].
    ///
    /// @param fromBytes the current [#sizeBytes]
    /// @param toBytes the new size, above `fromBytes`
    /// @throws dev.weir.log.error.LogException.DiskFullException if the disk is full; the size is
    ///   then unchanged
    void allocate(long fromBytes, long toBytes);

    /// Writes the remaining bytes of all sources in order, extending the file if necessary.
    ///
    /// The bytes are visible to all readers and mappings on return, and durable after [#flush]. If
    /// this throws, the contents of the range are undefined.
    ///
    /// @param position the byte position to write at; at most [#sizeBytes], so that the file has no
    ///   holes
    /// @param sources the data; each buffer's position is advanced to its limit
    void write(long position, ByteBuffer... sources);

    /// Like [#write], but a [WriteBehindDisk] may keep the array and write it later. A crash of the
    /// process can then lose the bytes until [#flush], and mappings see them only after [#drain].
    ///
    /// @param bytes must not be changed afterwards
    /// @return whether the write was buffered
    default boolean writeBehind(long position, byte[] bytes) {
        write(position, ByteBuffer.wrap(bytes));
        return false;
    }

    /// Writes what [#writeBehind] has buffered. Any thread may call it.
    default void drain() {}

    /// Reads until the destination is full or the end of the file is reached.
    ///
    /// @param position the byte position to read from
    /// @param destination the target, whose position advances by the number of bytes read
    /// @return the number of bytes read; 0 at or beyond the end of the file
    int read(long position, ByteBuffer destination);

    /// Reads like [#read(long, ByteBuffer)], and reports the pages that a [FailStopDisk] could not
    /// read and returned as filler bytes. Other disks throw instead.
    ///
    /// @param onUnreadable receives the position at which each such page starts
    default int read(long position, ByteBuffer destination, LongConsumer onUnreadable) {
        return read(position, destination);
    }

    /// Forces all writes and size changes that completed before this call to stable storage
    /// (`fdatasync`).
    ///
    /// If this throws, the unflushed data must never be considered durable, even if a later flush
    /// succeeds, because the kernel marks the lost pages clean.
    void flush();

    /// Truncates the file. Durable after [#flush].
    ///
    /// @param sizeBytes the new size: at most [#sizeBytes], and not below the end of an open
    ///   mapping
    void trimTo(long sizeBytes);

    /// Memory-maps the start of the file, read-only. Later writes to the range are visible in the
    /// mapping, which remains valid after the file is closed or deleted.
    ///
    /// @param bytes the length of the mapping, from 1 to [#sizeBytes]. The range must not contain
    ///   holes, because a page fault cannot report an error.
    MappedBytes map(long bytes);

    /// Closes the file without flushing it; the caller must flush its writes first. Idempotent.
    @Override
    void close();
}
