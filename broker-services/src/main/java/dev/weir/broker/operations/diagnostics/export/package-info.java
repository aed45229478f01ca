// SPDX-License-Identifier: Apache-2.0

/// Turns the cluster's health and status into Prometheus series. [SeriesCollector] computes those
/// of a scrape, and each of the other classes writes the series of one subject.
@NullMarked
package dev.weir.broker.operations.diagnostics.export;

import org.jspecify.annotations.NullMarked;
