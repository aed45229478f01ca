// SPDX-License-Identifier: Apache-2.0
/// Offline inspection of segment files, for `weir log dump` and `weir log verify`. [LogInspector]
/// walks the files and reports their batches and problems to an [InspectionVisitor].
///
/// Inspection is read-only: it takes no lock and performs no recovery. Results for a log that is
/// being written reflect the moment at which each file was read. This package must not depend on
/// open logs.
@NullMarked
package dev.weir.log.inspection;

import org.jspecify.annotations.NullMarked;
