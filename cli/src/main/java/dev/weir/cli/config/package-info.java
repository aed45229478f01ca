// SPDX-License-Identifier: Apache-2.0
/// The commands `weir broker` and `weir cluster config`, and the display and confirmation of
/// configuration changes for all commands.
@NullMarked
package dev.weir.cli.config;

import org.jspecify.annotations.NullMarked;
