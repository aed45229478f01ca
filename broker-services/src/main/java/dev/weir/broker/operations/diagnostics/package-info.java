// SPDX-License-Identifier: Apache-2.0
/// Tells operators what state the cluster is in. `status` collects the reports of the nodes,
/// `health` evaluates them, and `explain` diagnoses one partition, record or group.
@NullMarked
package dev.weir.broker.operations.diagnostics;

import org.jspecify.annotations.NullMarked;
