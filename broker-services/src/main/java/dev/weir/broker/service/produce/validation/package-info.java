// SPDX-License-Identifier: Apache-2.0

/// Checks produced records against their registered schemas, as the settings of a topic require.
@NullMarked
package dev.weir.broker.service.produce.validation;

import org.jspecify.annotations.NullMarked;
