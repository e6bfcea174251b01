package trainer

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
)

// adapterClients has a client for each first argument. All add 1 to the adapter, and leave the base at 5.
const adapterClients = `
import logging, sys, numpy as np
def model():
    return {"base": np.full(1, 5, "f4"), "adapter": np.ones(1, "f4")}

kind = sys.argv[1] if __name__ == "__main__" else ""
if kind == "start_client":
    import flwr
    from flwr.common.logger import log
    class Client(flwr.client.NumPyClient):
        def fit(self, arrays, config):
            log(logging.INFO, "round %d", config["server_round"])
            return [arrays[0], arrays[1] + 1], 100, {}
    flwr.client.start_client(server_address="unused", client=Client().to_client())
elif kind == "patch":
    import nvflare.client.lightning as flare
    flare.patch(None)
elif kind:
    import nvflare.client as flare
    flare.init()
    while flare.is_running():
        adapter = flare.receive().params["adapter"]
        flare.send(flare.FLModel(kind, {"adapter": adapter * (kind == "FULL") + 1}))
`

func TestClientsOfOtherFrameworksTrainAnAdapter(t *testing.T) {
	for kind, framework := range map[string]string{"start_client": "flower", "FULL": "nvflare", "DIFF": "nvflare", "patch": "nvflare"} {
		s, err := packPython(t, "numpy", adapterClients, Config{}, "-m", "consilium."+framework, "--model", "train:model", "train.py", kind)
		if kind == "patch" {
			wantError(t, err, "Replace flare.patch and its loop by consilium.fit")
			continue
		}
		require.NoError(t, err)

		_, r := s.train(s.config(1, ""), nil, 2)
		if base, adapter := float32At(r.Model, 0), float32At(r.Model, 1); base != 5 || !(math.Abs(adapter-3) <= 1e-6) {
			t.Errorf("%s: the base is %v and the adapter %v, want 5 and 3", kind, base, adapter)
		}
	}
}

func TestASettingKeepsItsType(t *testing.T) {
	s, err := packPython(t, "numpy", `
import consilium, numpy as np
list(consilium.rounds([("w", np.zeros(1, "f4"))], [repr(consilium.start()["settings"])]))
`, Config{})
	require.NoError(t, err)

	s.repack(Start{Settings: map[string]any{"share": 1.0, "steps": int64(1)}})
	if got, want := s.plan.Metrics[0], "{'share': 1.0, 'steps': 1}"; got != want {
		t.Errorf("the program gets %s, want %s", got, want)
	}
}

// This client measures after its training, and starts a worker in the way that its argument names.
const clientWithWorker = `
import multiprocessing, sys, consilium, numpy as np
import nvflare.client as flare
learn, _ = consilium.patients()

def model():
    return {"w": np.zeros(1, "f4")}

def work(rows):
    assert rows == learn and flare.get_job_id() == consilium.start()["study"]

if __name__ == "__main__":
    worker = multiprocessing.get_context(sys.argv[1]).Process(target=work, args=(learn,))
    worker.start()
    worker.join()
    assert worker.exitcode == 0
    flare.init()
    while flare.is_running():
        before = abs(flare.receive().params["w"][0] - 1)
        flare.send(flare.FLModel(params={"w": np.ones(1)}, metrics={"loss": before, "local_loss": 0}))
`

func TestAClientHasWorkersAndItsMetricsAreTried(t *testing.T) {
	rows := pooledTables(t, 1, 0.2, 60)[0]
	var cfg Config
	cfg.SetTable(rows, pooledVariables, make([]bool, rows.Rows))
	s, err := packPython(t, "numpy", clientWithWorker, cfg, "-m", "consilium.nvflare", "--model", "train:model", "--metrics",
		"loss,local_loss", "train.py", "forkserver")
	require.NoError(t, err)

	b := s.plan.Bundle
	b.Run[len(b.Run)-1] = "spawn"
	require.NoError(t, Audit(t.Context(), b, Start{}, s.config(1, "")))
	if len(b.Findings) != 1 || !strings.HasPrefix(b.Findings[0].Text, "The metric local_loss ignores the model") {
		t.Errorf("the audit finds %q, want a warning of local_loss alone", b.Findings)
	}
}
