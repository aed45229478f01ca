// SPDX-License-Identifier: Apache-2.0
/// An in-memory disk for crash and fault tests. [SimulatedDisk] loses unsynced changes according to
/// a [CrashPolicy], injects a [DiskFault] on request, and reports each change as a [DiskOperation].
///
/// The same calls and seeds always produce the same disk. The package is part of the module's test
/// jar, so that other modules' simulations can use it.
@NullMarked
package dev.weir.log.sim;

import org.jspecify.annotations.NullMarked;
