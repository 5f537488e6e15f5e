package dev.rollcall.agent.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StoreErrorsTest {
    @ParameterizedTest
    @CsvSource({
        "USER_EMPTY, 401, 403", "AUTH_FAILED, 401, 403", "AUTH_OLD_REVISION, 401, 403", "INVALID_AUTH_TOKEN, 401, 403",
        "PERMISSION_DENIED, 403, 403", "REQUEST_TOO_LARGE, 413, 413", "NO_SPACE, 507, 507", "NO_LEADER, 503, 503",
        "TOO_MANY_REQUESTS, 503, 503", "COMPACTED, 503, 503", "NOT_SUPPORTED_FOR_LEARNER, 503, 503", "CORRUPT, 500, 500"
    })
    void mapsErrors(EtcdError error, int ofCaller, int ofAgent) {
        assertEquals(ofCaller, StoreErrors.status(error.exception()));
        assertEquals(
                ofAgent,
                StoreErrors.problem("no", new IllegalStateException(error.text(), error.exception()))
                        .status());
        // Some releases of etcd send these errors with the code UNKNOWN.
        assertEquals(ofCaller, StoreErrors.status(new EtcdException(2, error.text())));
    }

    @Test
    void mapsOtherFailuresByCodeOrType() {
        assertEquals(503, StoreErrors.status(new EtcdException(14, "connection refused")));
        assertEquals(503, StoreErrors.status(new EtcdException(2, "rollcall: endpoint n1:2379: stream closed")));
        assertEquals(500, StoreErrors.status(new EtcdException(13, "rollcall: internal error")));
        assertEquals(503, StoreErrors.status(new TimeoutException(EtcdError.PERMISSION_DENIED.text())));
    }
}
