// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCertificates;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.client.tls.TlsMaterial;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.security.cert.X509Certificate;

/// Tests how the subject of a client certificate is mapped to a user name by the rules in
/// `ssl.principal.mapping.rules`.
class CertificateUserMapperTest {
    private static final TestCertificates AUTHORITY = new TestCertificates();
    private static final CertificateUserMapper WHOLE_NAME = new CertificateUserMapper("DEFAULT");
    private static final CertificateUserMapper BY_UNIT =
            new CertificateUserMapper("RULE:^CN=(.*?),OU=(.*?)$/$1@$2/L,RULE:^CN=([^,]*)$/$1/");

    @TempDir private Path directory;

    private X509Certificate certificate(String subject) {
        return read(AUTHORITY.issue(directory, TestCertificates.builder().subject(subject)));
    }

    private static X509Certificate read(Path profile) {
        return TlsMaterial.read(profile).certificate().orElseThrow();
    }

    @Test
    void firstMatchingRuleNamesTheUser() {
        var certificate = certificate("CN=App,OU=Prod");

        assertThat(CertificateUserMapper.NONE.principalOf(certificate))
                .contains(new Principal.User("App"));
        assertThat(WHOLE_NAME.principalOf(certificate))
                .contains(new Principal.User("CN=App,OU=Prod"));
        assertThat(BY_UNIT.principalOf(certificate)).contains(new Principal.User("app@prod"));
        assertThat(BY_UNIT.principalOf(certificate("CN=App,O=Other"))).isEmpty();
    }

    @Test
    void rulesNeitherRenameSuperUsersNorYieldReservedNames() {
        assertThat(WHOLE_NAME.principalOf(read(AUTHORITY.superUser(directory))))
                .contains(new Principal.SuperUser("admin"));
        assertThat(BY_UNIT.principalOf(certificate("CN=anonymous"))).isEmpty();
    }

    @Test
    void existingCertificateWithTheNameOfANodeIsAnOrdinaryUser() {
        var certificate = certificate("CN=node-1");

        assertThat(BY_UNIT.principalOf(certificate)).contains(new Principal.User("node-1"));
        assertThat(CertificateUserMapper.NONE.principalOf(certificate))
                .contains(new Principal.User("node-1"));
    }

    @Test
    void findsDistinguishedNamesThatItsCertificateWouldNotHave() {
        assertThat(CertificateUserMapper.NONE.findMismatch("CN=alice,O=Weir").orElseThrow())
                .contains("ssl.principal.mapping.rules=DEFAULT");
        assertThat(CertificateUserMapper.NONE.findMismatch("YWxpY2U=")).isEmpty();
        assertThat(WHOLE_NAME.findMismatch("CN=alice,O=Weir")).isEmpty();
        assertThat(WHOLE_NAME.findMismatch("CN=alice, O=Weir").orElseThrow())
                .contains("the user 'CN=alice,O=Weir'");
        assertThat(BY_UNIT.findMismatch("CN=App,OU=Prod").orElseThrow()).contains("'app@prod'");
    }
}
