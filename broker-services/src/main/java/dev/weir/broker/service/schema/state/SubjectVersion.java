// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static dev.weir.broker.foundation.error.MessageSanitizer.quote;

import dev.weir.broker.service.schema.model.SchemaDefinition;

/// Names one version of a subject. Sorted by subject, and then by version.
public record SubjectVersion(String subject, int version) implements Comparable<SubjectVersion> {

    /// Returns the version that a reference names.
    public static SubjectVersion of(SchemaDefinition.Reference reference) {
        return new SubjectVersion(reference.subject(), reference.version());
    }

    @Override
    public int compareTo(SubjectVersion other) {
        int order = subject.compareTo(other.subject);
        return order != 0 ? order : Integer.compare(version, other.version);
    }

    /// Returns a description for error messages.
    @Override
    public String toString() {
        return "version " + version + " of subject " + quote(subject);
    }
}
