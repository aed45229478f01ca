// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

/// A fault injected into one operation of a [SimulatedDisk].
public sealed interface DiskFault {

    /// No fault.
    record None() implements DiskFault {}

    /// The operation throws an I/O error and has no effect. The exception is a flush: it marks the
    /// unsynced sectors clean, so they are lost even though the next flush succeeds.
    record IoError() implements DiskFault {}

    /// A write stores only its first bytes and throws an I/O error.
    ///
    /// @param bytes the number of bytes stored
    record TornWrite(long bytes) implements DiskFault {}

    /// A write or flush succeeds and readers see the data, but it never reaches stable storage.
    record LostWrite() implements DiskFault {}

    /// A write succeeds and readers see the data, but stable storage immediately receives it at
    /// another position in the same file.
    ///
    /// @param deltaBytes the distance from the intended position
    record MisdirectedWrite(long deltaBytes) implements DiskFault {}
}
