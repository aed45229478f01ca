// SPDX-License-Identifier: Apache-2.0
package org.apache.kafka.common.utils;

import org.jspecify.annotations.Nullable;

import java.util.Iterator;
import java.util.List;

/// Holds the keyed entries of a Kafka message, and allows equal keys. Every keyed list of Kafka's
/// generated messages extends it. Like its superclass, it is Weir's implementation of a class in
/// `kafka-clients`.
///
/// @param <E> the type of the entries
public class ImplicitLinkedHashMultiCollection<E extends ImplicitLinkedHashCollection.Element>
        extends ImplicitLinkedHashCollection<E> {

    /// Creates an empty collection.
    public ImplicitLinkedHashMultiCollection() {
        super(true);
    }

    /// Creates an empty collection. It ignores the expected size, which a client may have chosen.
    public ImplicitLinkedHashMultiCollection(int expectedNumElements) {
        super(true);
    }

    /// Creates a collection of the given entries, as if by [#mustAdd].
    public ImplicitLinkedHashMultiCollection(Iterator<E> entries) {
        super(true, entries);
    }

    /// Returns the entries that have the key of `key`, in the order in which they were added.
    public final List<E> findAll(@Nullable E key) {
        return matches(key);
    }
}
