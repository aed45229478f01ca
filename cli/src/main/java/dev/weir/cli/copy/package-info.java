// SPDX-License-Identifier: Apache-2.0
/// The parts that `weir migrate` and `weir backup` share to write records at their original offsets
/// and to set consumer group offsets.
@NullMarked
package dev.weir.cli.copy;

import org.jspecify.annotations.NullMarked;
