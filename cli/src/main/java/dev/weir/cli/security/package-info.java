// SPDX-License-Identifier: Apache-2.0
/// The commands `weir user`, `weir acl` and `weir quota`.
@NullMarked
package dev.weir.cli.security;

import org.jspecify.annotations.NullMarked;
