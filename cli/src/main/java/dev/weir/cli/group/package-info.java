// SPDX-License-Identifier: Apache-2.0
/// The command `weir group`, which manages consumer groups and their offsets.
@NullMarked
package dev.weir.cli.group;

import org.jspecify.annotations.NullMarked;
