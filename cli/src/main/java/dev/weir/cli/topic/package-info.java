// SPDX-License-Identifier: Apache-2.0
/// The command `weir topic`, which manages topics and deletes or salvages their records.
@NullMarked
package dev.weir.cli.topic;

import org.jspecify.annotations.NullMarked;
