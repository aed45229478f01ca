// SPDX-License-Identifier: Apache-2.0
/// Validates topic names, group ids and constructor arguments.
@NullMarked
package dev.weir.common.validation;

import org.jspecify.annotations.NullMarked;
