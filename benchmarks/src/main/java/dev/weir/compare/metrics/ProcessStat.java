// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

/// The CPU times of a process in clock ticks, parsed from `/proc/PID/stat` (see proc_pid_stat(5)).
///
/// @param ownTicks the user and system time of all of its threads, including those that have exited
/// @param childTicks the user and system time of its descendants that have exited and been waited
///   for
public record ProcessStat(long ownTicks, long childTicks) {

    /// `USER_HZ`, which is 100 in every Linux ABI for x86-64.
    private static final double TICKS_PER_SECOND = 100;

    /// The field's index, counted from the field after the command name (field 3 in
    /// proc_pid_stat(5)).
    private static final int UTIME = 11;

    private static final int STIME = 12;
    private static final int CUTIME = 13;
    private static final int CSTIME = 14;

    /// Parses the contents of `/proc/PID/stat`.
    ///
    /// @throws IllegalArgumentException if the line is malformed
    public static ProcessStat parse(String line) {
        // The command name is in parentheses and may contain any character, so search for the last
        // ')'.
        var nameEnd = line.lastIndexOf(')');
        var fields = nameEnd < 0 ? new String[0] : line.substring(nameEnd + 1).strip().split(" ");
        if (fields.length <= CSTIME) {
            throw new IllegalArgumentException("not a line of /proc/PID/stat: " + line);
        }
        return new ProcessStat(
                Long.parseLong(fields[UTIME]) + Long.parseLong(fields[STIME]),
                Long.parseLong(fields[CUTIME]) + Long.parseLong(fields[CSTIME]));
    }

    /// Returns the CPU seconds of the process itself.
    public double ownSeconds() {
        return ownTicks / TICKS_PER_SECOND;
    }

    /// Returns the CPU seconds of the children that it has waited for.
    public double childSeconds() {
        return childTicks / TICKS_PER_SECOND;
    }
}
