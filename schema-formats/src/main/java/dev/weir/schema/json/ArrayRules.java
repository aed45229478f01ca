// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import java.math.BigDecimal;
import java.util.List;

/// The compatibility rules for the items of an array.
///
/// @param violations receives the results
record ArrayRules(
        CompatibilityChecker checker,
        Subschema reader,
        ValueSet writer,
        List<Violation> violations) {

    void check() {
        if (reader.has(Applicator.PREFIX_ITEMS) || reader.has(Applicator.ITEMS)) {
            checkItems();
        }
        if (reader.uniqueItems
                && !hasAtMost(1)
                && !writer.anyMember(member -> member.uniqueItems)) {
            violations.add(Violation.stricter(reader, "uniqueItems", "UNIQUE_ITEMS_ADDED"));
        }
        if (reader.has(Applicator.CONTAINS)) {
            checkContains();
        }
    }

    private void checkItems() {
        int readerPrefix = reader.all(Applicator.PREFIX_ITEMS).size();
        int writerPrefix =
                writer.members.stream()
                        .mapToInt(member -> member.all(Applicator.PREFIX_ITEMS).size())
                        .max()
                        .orElse(0);
        // The last index stands for all items after both prefixes.
        for (int i = 0; i <= Math.max(readerPrefix, writerPrefix) && !hasAtMost(i); i++) {
            int index = i;
            Subschema read = reader.item(index);
            List<Subschema> written = writer.collect(member -> List.of(member.item(index)));
            List<Violation> found = checker.checkChild(read, written);
            if (found.isEmpty()) {
                continue;
            }
            if (index < readerPrefix && index >= writerPrefix) {
                report(
                        index,
                        written.isEmpty()
                                ? "ITEM_ADDED_TO_OPEN_CONTENT_MODEL"
                                : "ITEM_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL");
            } else if (index >= readerPrefix && index < writerPrefix) {
                report(
                        index,
                        read.types == 0
                                ? "ITEM_REMOVED_FROM_CLOSED_CONTENT_MODEL"
                                : "ITEM_REMOVED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL");
            } else if (index >= readerPrefix && index > 0) {
                report(
                        index,
                        read.types == 0 ? "ADDITIONAL_ITEMS_REMOVED" : "ADDITIONAL_ITEMS_NARROWED");
            } else {
                violations.addAll(found);
            }
        }
    }

    private void report(int index, String rule) {
        violations.add(
                new Violation(
                        reader.item(index).pointer,
                        rule,
                        () ->
                                "The writer's schema allows items at index "
                                        + index
                                        + " that the reader's schema rejects.",
                        "Keep the items of the writer's schema. Append items only to a tuple that"
                                + " forbids additional items."));
    }

    private void checkContains() {
        if (reader.minContains > 0
                && !writer.anyMember(
                        member ->
                                member.minContains >= reader.minContains
                                        && countsAllItemsOf(reader, member))) {
            violations.add(Violation.stricter(reader, "contains", "MIN_CONTAINS_INCREASED"));
        }
        if (reader.maxContains < Integer.MAX_VALUE
                && !hasAtMost(reader.maxContains)
                && !writer.anyMember(
                        member ->
                                member.maxContains <= reader.maxContains
                                        && countsAllItemsOf(member, reader))) {
            violations.add(Violation.stricter(reader, "maxContains", "MAX_CONTAINS_DECREASED"));
        }
    }

    private boolean countsAllItemsOf(Subschema wider, Subschema narrower) {
        return wider.has(Applicator.CONTAINS)
                && narrower.has(Applicator.CONTAINS)
                && checker.checkChild(
                                wider.single(Applicator.CONTAINS),
                                List.of(narrower.single(Applicator.CONTAINS)))
                        .isEmpty();
    }

    private boolean hasAtMost(int items) {
        return ScalarRules.isGuaranteed(Bound.MAX_ITEMS, BigDecimal.valueOf(items), writer);
    }
}
