// SPDX-License-Identifier: Apache-2.0
/// The rules by which timeouts adapt to a slow machine (ADR 0028). Pure: time is a parameter.
@NullMarked
package dev.weir.metadata.timing.core;

import org.jspecify.annotations.NullMarked;
