// SPDX-License-Identifier: Apache-2.0
/// Keeps a node from joining a running cluster whose feature level is below the baseline. Such a
/// cluster must be stopped, so that [dev.weir.metadata.baseline.BaselineMigration] can run.
@NullMarked
package dev.weir.broker.node.baseline;

import org.jspecify.annotations.NullMarked;
