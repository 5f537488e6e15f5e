import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import org.bouncycastle.openpgp.PGPException;
import org.bouncycastle.openpgp.PGPPublicKey;
import org.bouncycastle.openpgp.PGPSignature;
import org.bouncycastle.openpgp.PGPSignatureList;
import org.bouncycastle.openpgp.PGPUtil;
import org.bouncycastle.openpgp.bc.BcPGPObjectFactory;
import org.bouncycastle.openpgp.bc.BcPGPPublicKeyRing;
import org.bouncycastle.openpgp.operator.bc.BcPGPContentVerifierBuilderProvider;

/**
 * Checks the OpenPGP signature in FILE.asc of each file: {@code VerifySignatures KEY FILE...}. KEY holds a bare public key packet in
 * Base64, which gpgv does not accept.
 */
public final class VerifySignatures {
    /** Of the key with which Oracle signs its releases for Maven. */
    private static final String FINGERPRINT = "C8D37E9675158FF5B29B6D6452FC3551DA8DC57E";

    private VerifySignatures() {}

    public static void main(String[] arguments) throws IOException, PGPException {
        byte[] packet = Base64.getMimeDecoder().decode(Files.readAllBytes(Path.of(arguments[0])));
        PGPPublicKey key = new BcPGPPublicKeyRing(packet).getPublicKey();
        if (!HexFormat.of().formatHex(key.getFingerprint()).equalsIgnoreCase(FINGERPRINT)) {
            fail(arguments[0] + " is not the key " + FINGERPRINT);
        }
        for (String file : List.of(arguments).subList(1, arguments.length)) {
            if (!isSigned(file, key)) {
                fail(file + " is not signed by " + FINGERPRINT + ": delete it from Maven's local repository");
            }
        }
    }

    private static boolean isSigned(String file, PGPPublicKey key) throws IOException, PGPException {
        try (InputStream in = PGPUtil.getDecoderStream(Files.newInputStream(Path.of(file + ".asc")))) {
            if (!(new BcPGPObjectFactory(in).nextObject() instanceof PGPSignatureList signatures)) {
                return false;
            }
            PGPSignature signature = signatures.get(0);
            signature.init(new BcPGPContentVerifierBuilderProvider(), key);
            signature.update(Files.readAllBytes(Path.of(file)));
            return signature.verify();
        }
    }

    private static void fail(String message) {
        System.err.println("native-image: " + message);
        System.exit(1);
    }
}
