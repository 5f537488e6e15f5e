package dev.rollcall.registry.core.checks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.model.Status;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CheckStateTest {
    /**
     * With rise 2 and fall 3. Probes are abbreviated as Pass, Warn, Fail, Refused, and ? for inconclusive; statuses by
     * their first letter.
     */
    @ParameterizedTest(name = "{0} -> {1}")
    @CsvSource({
        "P,       p",
        "W,       w",
        "FFFFFF,  ssssss",
        "RRFP,    sssp",
        "PFFP,    pppp",
        "PFFF,    pppc",
        "PFFPFFF, ppppppc",
        "PR,      pc",
        "PRRPP,   pcccp",
        "PRPW,    pccw",
        "PRPFPP,  pccccp",
        "PWP,     pwp",
        "WFFF,    wwwc",
        "PFWFFF,  ppwwwc",
        "PFRP,    ppcc",
        "??P?,    sspp",
        "PFF??F,  pppppc",
        "PR?P?P?, pccccpp",
    })
    void derivesStatusFromProbes(String probes, String expected) {
        CheckState state = CheckState.initial(2, 3);
        StringBuilder seen = new StringBuilder();
        for (int i = 0; i < probes.length(); i++) {
            state = state.after(outcome(probes.charAt(i)));
            seen.append(state.status().text().charAt(0));
        }
        assertEquals(expected, seen.toString());
    }

    @Test
    void rejectsStatusDraining() {
        CheckState draining = new CheckState(Status.DRAINING, 0, 1, 1);
        assertThrows(IllegalStateException.class, () -> draining.after(Outcome.PASS));
    }

    private static Outcome outcome(char probe) {
        return switch (probe) {
            case 'P' -> Outcome.PASS;
            case 'W' -> Outcome.WARN;
            case 'F' -> Outcome.FAIL;
            case 'R' -> Outcome.REFUSED;
            default -> Outcome.INCONCLUSIVE;
        };
    }
}
