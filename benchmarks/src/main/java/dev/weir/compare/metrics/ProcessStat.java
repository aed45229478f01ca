// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

/// CPU time in a line of `/proc/PID/stat` (proc_pid_stat(5)), in clock ticks.
///
/// @param ownTicks user and system time of all threads of the process, those that ended included
/// @param childTicks the same of its children that ended and were waited for, and of theirs
public record ProcessStat(long ownTicks, long childTicks) {

    /// `USER_HZ`, which is 100 in every Linux ABI for x86-64.
    private static final double TICKS_PER_SECOND = 100;

    /// Fields are counted from the one after the command's name, which is the third.
    private static final int UTIME = 11;

    private static final int STIME = 12;
    private static final int CUTIME = 13;
    private static final int CSTIME = 14;

    /// Reads the line.
    ///
    /// @throws IllegalArgumentException it is none
    public static ProcessStat parse(String line) {
        // The name is in parentheses and may hold anything, so the last one ends it.
        var nameEnd = line.lastIndexOf(')');
        var fields = nameEnd < 0 ? new String[0] : line.substring(nameEnd + 1).strip().split(" ");
        if (fields.length <= CSTIME) {
            throw new IllegalArgumentException("not a line of /proc/PID/stat: " + line);
        }
        return new ProcessStat(
                Long.parseLong(fields[UTIME]) + Long.parseLong(fields[STIME]),
                Long.parseLong(fields[CUTIME]) + Long.parseLong(fields[CSTIME]));
    }

    /// CPU seconds of the process.
    public double ownSeconds() {
        return ownTicks / TICKS_PER_SECOND;
    }

    /// CPU seconds of its children that were waited for.
    public double childSeconds() {
        return childTicks / TICKS_PER_SECOND;
    }
}
