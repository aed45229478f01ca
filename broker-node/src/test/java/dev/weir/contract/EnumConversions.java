// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import java.lang.classfile.ClassModel;
import java.lang.classfile.CodeElement;
import java.lang.classfile.Instruction;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodRefEntry;
import java.lang.classfile.instruction.ConstantInstruction.LoadConstantInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.reflect.AccessFlag;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/// Finds the enums that a class may convert from or to names or ordinals, by reading its bytecode.
///
/// Code that turns a name or an ordinal into a constant needs the enum's `valueOf`, its `values()`
/// or its class object. Any use of these three is treated as a conversion. A call of `name()` is
/// treated as a conversion only in codec classes, because logging and metrics code calls it too.
final class EnumConversions {

    private static final Pattern CODEC = Pattern.compile(".*(/wire/|/codec/|Codec).*");
    private static final Set<String> LOOKUPS = Set.of("valueOf", "values");
    private static final Set<String> COLLECTIONS = Set.of("java/util/EnumMap", "java/util/EnumSet");

    private EnumConversions() {}

    /// Returns internal class names. The caller must ignore those that are not enums.
    static Set<String> of(ClassModel type) {
        var converted = new HashSet<String>();
        // The compiler generates classes that call values() for switch statements.
        if (type.flags().has(AccessFlag.SYNTHETIC)) {
            return converted;
        }
        boolean isCodec = CODEC.matcher(type.thisClass().asInternalName()).matches();
        var used = new HashSet<String>();
        boolean derivesClassFromConstant = false;
        for (var entry : type.constantPool()) {
            if (entry instanceof MemberRefEntry member) {
                var owner = member.owner().asInternalName();
                var name = member.name().stringValue();
                used.add(owner);
                derivesClassFromConstant |= name.equals("getDeclaringClass");
                if (member instanceof MethodRefEntry
                        && (LOOKUPS.contains(name) || (isCodec && name.equals("name")))) {
                    converted.add(owner);
                }
            }
        }
        if (derivesClassFromConstant) {
            converted.addAll(used);
        }
        for (var method : type.methods()) {
            // The generated valueOf of every enum has a class literal.
            if (!method.methodName().equalsString("valueOf")) {
                method.code().ifPresent(code -> addClassLiterals(code.elementList(), converted));
            }
        }
        return converted;
    }

    private static void addClassLiterals(List<CodeElement> code, Set<String> converted) {
        var instructions = code.stream().filter(Instruction.class::isInstance).toList();
        for (int i = 0; i + 1 < instructions.size(); i++) {
            if (instructions.get(i) instanceof LoadConstantInstruction load
                    && load.constantEntry() instanceof ClassEntry literal
                    && !createsCollection(instructions.get(i + 1))) {
                converted.add(literal.asInternalName());
            }
        }
    }

    private static boolean createsCollection(CodeElement instruction) {
        return instruction instanceof InvokeInstruction call
                && COLLECTIONS.contains(call.owner().asInternalName());
    }
}
