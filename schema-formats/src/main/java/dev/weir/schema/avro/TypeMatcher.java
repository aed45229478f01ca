// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.avro;

import dev.weir.schema.WorkBudget;
import dev.weir.schema.avro.AvroType.Kind;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/// Finds the reader's type for a writer's type by kind, name and alias, as a consumer with Apache
/// Avro for Java does.
///
/// That consumer first renames the writer's types by all aliases in the reader's schema. It then
/// selects one branch of a union, and fails if that branch cannot read the value. Not thread-safe.
final class TypeMatcher {

    private final Map<String, AvroName> namesByAlias = new HashMap<>();
    private final WorkBudget budget;

    TypeMatcher(AvroType readerRoot, WorkBudget budget) {
        this.budget = budget;
        Set<AvroType> visited = new HashSet<>();
        Deque<AvroType> pending = new ArrayDeque<>(List.of(readerRoot));
        while (!pending.isEmpty()) {
            AvroType type = pending.pop();
            budget.spend(6);
            for (AvroName alias : type.aliases) {
                budget.spend(lookupSteps(alias.full()));
                namesByAlias.put(alias.full(), type.name);
            }
            if (visited.add(type)) {
                Arrays.asList(type.children).reversed().forEach(pending::push);
            }
        }
    }

    /// Returns the cost of finding a name in a hash table, also among colliding names.
    static int lookupSteps(String name) {
        return 6 + name.length() / 16;
    }

    /// Returns the name of a writer's type after the reader's aliases are applied.
    AvroName renamed(AvroType writer) {
        return namesByAlias.getOrDefault(writer.name.full(), writer.name);
    }

    /// Compares the names of two types of the same kind. The namespaces may differ.
    boolean namesMatch(AvroType reader, AvroType writer) {
        budget.spend((1L + reader.aliases.size()) * lookupSteps(writer.label()));
        String simple = reader.name.simple();
        return (simple.equals(writer.name.simple()) || reader.aliases.contains(writer.name))
                && (reader.kind == Kind.RECORD || simple.equals(renamed(writer).simple()));
    }

    static boolean isPromotable(Kind reader, Kind writer) {
        return switch (reader) {
            case LONG -> writer == Kind.INT;
            case FLOAT -> writer == Kind.INT || writer == Kind.LONG;
            case DOUBLE -> writer == Kind.INT || writer == Kind.LONG || writer == Kind.FLOAT;
            case BYTES -> writer == Kind.STRING;
            case STRING -> writer == Kind.BYTES;
            default -> false;
        };
    }

    /// Returns the branch of the reader's union that receives a writer's type, if there is one.
    @Nullable AvroType branchFor(AvroType union, AvroType writer) {
        AvroName name = renamed(writer);
        int exact = union.indexOf(writer.kind.isNamed() ? name.full() : writer.label());
        if (exact >= 0 && union.children[exact].kind == writer.kind) {
            return union.children[exact];
        }
        budget.spend(union.children.length * (1L + name.simple().length() / 64));
        List<AvroType> records = new ArrayList<>();
        for (AvroType branch : union.children) {
            if (isPromotable(branch.kind, writer.kind)) {
                return branch;
            }
            if (branch.kind == Kind.RECORD && writer.kind == Kind.RECORD) {
                records.add(branch);
            }
        }
        for (AvroType record : records.reversed()) {
            if (record.name.simple().equals(name.simple())) {
                return record;
            }
        }
        return !records.isEmpty() && namesMatch(records.getFirst(), writer)
                ? records.getFirst()
                : null;
    }

    /// Returns whether two unions of scalar types differ in the names of enum or fixed types, and
    /// in nothing else. Their branches then match by position, even across namespaces.
    boolean matchByPosition(AvroType reader, AvroType writer) {
        AvroType[] read = reader.children;
        AvroType[] written = writer.children;
        return reader.kind == Kind.UNION
                && read.length == written.length
                && IntStream.range(0, read.length)
                        .anyMatch(i -> !read[i].name.equals(written[i].name))
                && IntStream.range(0, read.length).allMatch(i -> isSameScalar(read[i], written[i]));
    }

    private boolean isSameScalar(AvroType reader, AvroType writer) {
        reader.symbols.forEach(symbol -> budget.spend(1 + symbol.length() / 64));
        return reader.kind == writer.kind
                && reader.kind != Kind.RECORD
                && reader.children.length == 0
                && reader.fixedBytes == writer.fixedBytes
                && reader.symbols.equals(writer.symbols)
                && namesMatch(reader, writer);
    }
}
