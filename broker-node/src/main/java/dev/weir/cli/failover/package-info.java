// SPDX-License-Identifier: Apache-2.0
/// The commands `weir quickstart` and `weir bench failover`. Both start a local cluster, stop a
/// node during writes, and verify that no acknowledged record is lost.
@NullMarked
package dev.weir.cli.failover;

import org.jspecify.annotations.NullMarked;
