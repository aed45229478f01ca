// SPDX-License-Identifier: Apache-2.0
/// The commands `weir format` and `weir server`, which prepare and run one node.
@NullMarked
package dev.weir.cli.server;

import org.jspecify.annotations.NullMarked;
