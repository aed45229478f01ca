// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.Map;

/// Defines the Unicode properties of ECMA-262 that `java.util.regex` lacks, names differently, or
/// gives another meaning. The large properties that Java has no data for are missing.
final class UnicodeProperties {

    /// Each line has the names of a property, and then its members: properties of Java, code points
    /// and ranges. The members after `except` are removed.
    private static final String DEFINITIONS =
            """
            Cased_Letter: LC
            Uppercase_Letter: Lu
            Lowercase_Letter: Ll
            Titlecase_Letter: Lt
            Modifier_Letter: Lm
            Other_Letter: Lo
            Mark Combining_Mark: M
            Nonspacing_Mark: Mn
            Spacing_Mark: Mc
            Enclosing_Mark: Me
            Number: N
            Decimal_Number digit: Nd
            Letter_Number: Nl
            Other_Number: No
            Letter: L
            Punctuation punct: P
            Connector_Punctuation: Pc
            Dash_Punctuation: Pd
            Open_Punctuation: Ps
            Close_Punctuation: Pe
            Initial_Punctuation: Pi
            Final_Punctuation: Pf
            Other_Punctuation: Po
            Symbol: S
            Math_Symbol: Sm
            Currency_Symbol: Sc
            Modifier_Symbol: Sk
            Other_Symbol: So
            Separator: Z
            Space_Separator: Zs
            Line_Separator: Zl
            Paragraph_Separator: Zp
            Other: C
            Control cntrl: Cc
            Format: Cf
            Surrogate: Cs
            Private_Use: Co
            Unassigned: Cn
            Any: 0000-10ffff
            ASCII_Hex_Digit AHex: 0030-0039 0041-0046 0061-0066
            Bidi_Control Bidi_C: 061c 200e-200f 202a-202e 2066-2069
            Bidi_Mirrored Bidi_M: javaMirrored
            Cased: IsLowercase IsUppercase Lt
            Dash: Pd 2053 207b 208b 2212
            Default_Ignorable_Code_Point DI: 00ad 034f 061c 115f-1160 17b4-17b5 180b-180f \
            200b-200f 202a-202e 2060-206f 3164 fe00-fe0f feff ffa0 fff0-fff8 1bca0-1bca3 \
            1d173-1d17a e0000-e0fff
            Deprecated Dep: 0149 0673 0f77 0f79 17a3-17a4 206a-206f 2329-232a e0001
            EBase: IsEmoji_Modifier_Base
            EComp: IsEmoji_Component
            EMod: IsEmoji_Modifier
            EPres: IsEmoji_Presentation
            ExtPict: IsExtended_Pictographic
            Hex_Digit Hex: 0030-0039 0041-0046 0061-0066 ff10-ff19 ff21-ff26 ff41-ff46
            ID_Start IDS: javaUnicodeIdentifierStart except 2e2f
            ID_Continue IDC: javaUnicodeIdentifierStart Mn Mc Nd Pc 00b7 0387 1369-1371 19da \
            200c-200d 30fb ff65 except 2e2f
            Ideo: IsIdeographic
            IDS_Binary_Operator IDSB: 2ff0-2ff1 2ff4-2ffd 31ef
            IDS_Trinary_Operator IDST: 2ff2-2ff3
            Join_C: IsJoin_Control
            Logical_Order_Exception LOE: 0e40-0e44 0ec0-0ec4 19b5-19b7 19ba aab5-aab6 aab9 aabb-aabc
            NChar: IsNoncharacter_Code_Point
            Pattern_Syntax Pat_Syn: 0021-002f 003a-0040 005b-005e 0060 007b-007e 00a1-00a7 00a9 \
            00ab-00ac 00ae 00b0-00b1 00b6 00bb 00bf 00d7 00f7 2010-2027 2030-203e 2041-2053 \
            2055-205e 2190-245f 2500-2775 2794-2bff 2e00-2e7f 3001-3003 3008-3020 3030 fd3e-fd3f \
            fe45-fe46
            Pattern_White_Space Pat_WS: 0009-000d 0020 0085 200e-200f 2028-2029
            Quotation_Mark QMark: 0022 0027 00ab 00bb 2018-201f 2039-203a 2e42 300c-300f 301d-301f \
            fe41-fe44 ff02 ff07 ff62-ff63
            Radical: 2e80-2e99 2e9b-2ef3 2f00-2fd5
            Regional_Indicator RI: 1f1e6-1f1ff
            Variation_Selector VS: 180b-180d 180f fe00-fe0f e0100-e01ef
            XID_Start XIDS: javaUnicodeIdentifierStart except 037a 0e33 0eb3 2e2f 309b-309c \
            fc5e-fc63 fdfa-fdfb fe70 fe72 fe74 fe76 fe78 fe7a fe7c fe7e ff9e-ff9f
            XID_Continue XIDC: javaUnicodeIdentifierStart Mn Mc Nd Pc 00b7 0387 1369-1371 19da \
            200c-200d 30fb ff65 except 037a 2e2f 309b-309c fc5e-fc63 fdfa-fdfb fe70 fe72 fe74 fe76 \
            fe78 fe7a fe7c fe7e
            """;

    private static final Map<String, String> CLASSES = readDefinitions();

    private UnicodeProperties() {}

    /// Returns a character class in Java's syntax, or null if the property is not defined here.
    ///
    /// @param name the text between the braces of `\p{...}`
    static @Nullable String characterClass(String name) {
        return CLASSES.get(name.replaceFirst("^(General_Category|gc)=", ""));
    }

    private static Map<String, String> readDefinitions() {
        var classes = new HashMap<String, String>();
        for (String line : DEFINITIONS.lines().toList()) {
            String[] parts = line.split(": | except ", -1);
            String removed = parts.length > 2 ? "&&[^" + members(parts[2]) + "]" : "";
            for (String name : parts[0].split(" ", -1)) {
                classes.put(name, "[" + members(parts[1]) + removed + "]");
            }
        }
        return Map.copyOf(classes);
    }

    private static String members(String list) {
        var text = new StringBuilder();
        for (String member : list.split(" ", -1)) {
            text.append(
                    member.matches("[0-9a-f-]{4,}")
                            ? "\\x{" + member.replace("-", "}-\\x{") + "}"
                            : "\\p{" + member + "}");
        }
        return text.toString();
    }
}
