// SPDX-License-Identifier: Apache-2.0
/// The command `weir produce`, which parses its input into records and writes them to a topic.
@NullMarked
package dev.weir.cli.produce;

import org.jspecify.annotations.NullMarked;
