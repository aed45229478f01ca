// SPDX-License-Identifier: Apache-2.0
/// The command `weir dev`, and the [LocalCluster] of child processes that it runs.
@NullMarked
package dev.weir.cli.dev;

import org.jspecify.annotations.NullMarked;
