// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.StableConstants;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.reflect.AccessFlag;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/// Checks that the enum constants that are stored or sent by name or by ordinal stay the same, and
/// that every such enum is annotated with [StableConstants].
///
/// `contracts/enums.txt` lists the constants without their packages, so an enum can move to another
/// package.
class EnumContractTest {

    /// The enums that [EnumConversions] reports, although neither their names nor their ordinals
    /// are stored or sent.
    private static final Set<String> NOT_STORED =
            Set.of(
                    // These are encoded as explicit numbers or as separate fields.
                    "Compression",
                    "Finding.Measure",
                    "KafkaApi",
                    "MetadataRecordType",
                    "ObjectKind",
                    "ReplicationLane",
                    "SchemaOption",
                    // These are used only within one process, or in its output.
                    "Applicator",
                    "Bound",
                    "CertificateExpiry.Kind",
                    "Draft",
                    "FailoverBenchPlan.Victim",
                    "MessageIndexes.Counting",
                    "RefusalCause",
                    "RemotePart.Kind",
                    "SegmentRecoveryPolicy.Rule",
                    "ShareGroupSnapshot.Limit",
                    "ShareProblem",
                    "StoreOperation",
                    "TemporalType",
                    "TransactionState.Phase");

    private static final ClassLoader LOADER = EnumContractTest.class.getClassLoader();

    /// The classes of the server.
    private static final List<ClassModel> CLASSES = new ArrayList<>();

    /// The enums among [#CLASSES], by internal name.
    private static final Map<String, Class<?>> ENUMS = new HashMap<>();

    @BeforeAll
    static void readClasses() throws IOException, ClassNotFoundException {
        for (var source : MainSources.find("java")) {
            // The client converts its enums to those of the .proto files.
            if (!source.name().startsWith("dev/weir/client/")) {
                read(source.name().replace(".java", ""));
            }
        }
    }

    /// Reads a class and its nested classes, unless the server does not contain its module.
    private static void read(String name) throws IOException, ClassNotFoundException {
        ClassModel type;
        try (var in = LOADER.getResourceAsStream(name + ".class")) {
            if (in == null) {
                return;
            }
            type = ClassFile.of().parse(in.readAllBytes());
        }
        CLASSES.add(type);
        if (type.flags().has(AccessFlag.ENUM)) {
            var loaded = Class.forName(name.replace('/', '.'), false, LOADER);
            // The body of a constant has the flag too.
            if (loaded.isEnum()) {
                ENUMS.put(name, loaded);
            }
        }
        for (var nest : type.findAttributes(Attributes.nestMembers())) {
            for (var member : nest.nestMembers()) {
                read(member.asInternalName());
            }
        }
    }

    @Test
    void contractIsBackwardCompatibleAndListsAllAdditions() throws IOException {
        var lines = new ArrayList<String>();
        for (var type : ENUMS.values()) {
            var stable = type.getAnnotation(StableConstants.class);
            if (stable != null) {
                for (var each : type.getEnumConstants()) {
                    var constant = (Enum<?>) each;
                    var ordinal = stable.ordinals() ? " = " + constant.ordinal() : "";
                    lines.add(nameOf(type) + "." + constant.name() + ordinal);
                }
            }
        }

        Contract.named("enums.txt").check(lines);
    }

    @Test
    void everyConvertedEnumIsAnnotatedOrNotStored() {
        var usersByEnum = new TreeMap<String, Set<String>>();
        for (var user : CLASSES) {
            for (var name : EnumConversions.of(user)) {
                var type = ENUMS.get(name);
                if (type != null && !type.isAnnotationPresent(StableConstants.class)) {
                    usersByEnum
                            .computeIfAbsent(nameOf(type), _ -> new TreeSet<>())
                            .add(user.thisClass().asSymbol().displayName());
                }
            }
        }

        assertThat(usersByEnum)
                .as(
                        "enums that may be converted from or to names or ordinals, with the classes"
                                + " that do so; annotate them with @StableConstants if those are"
                                + " stored or sent, and otherwise list them in NOT_STORED")
                .containsOnlyKeys(NOT_STORED);
    }

    private static String nameOf(Class<?> type) {
        return type.getName().substring(type.getPackageName().length() + 1).replace('$', '.');
    }
}
