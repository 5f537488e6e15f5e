// Evaluates filters with Consul's own implementation. Its output is what FilterTest compares Rollcall's with:
//
//	go run . >../resources/dev/rollcall/agent/discovery/catalog/filter/go-bexpr.tsv
//
// Each line has a filter and, for each of the records, 1 if it passes and 0 if not; or the word error.
package main

import (
	"fmt"
	"math/rand"
	"strings"

	"github.com/hashicorp/go-bexpr"
)

type agent struct {
	ID    string `bexpr:"id"`
	Epoch int64  `bexpr:"epoch"`
}

type instance struct {
	Service string            `bexpr:"service"`
	ID      string            `bexpr:"id"`
	Address string            `bexpr:"address"`
	Port    int               `bexpr:"port"`
	Status  string            `bexpr:"status"`
	Zone    string            `bexpr:"zone"`
	Tags    []string          `bexpr:"tags"`
	Meta    map[string]string `bexpr:"meta"`
	Weight  int               `bexpr:"weight"`
	TTL     int               `bexpr:"ttl"`
	Agent   agent             `bexpr:"agent"`
}

// The same as in FilterTest.
var records = []instance{
	{"web", "web-1", "10.0.0.1", 80, "passing", "eu-1", []string{"blue", "v1"}, map[string]string{"version": "7", "app-name": "shop"}, 100, 10, agent{"a1", 5}},
	{"web", "web-2", "10.0.0.2", 8080, "critical", "", []string{}, map[string]string{}, 1, 10, agent{"a2", 6}},
	{"db", "db-1", "db.example", 5432, "warning", "us", []string{"v1"}, map[string]string{"version": "", "k": "a b"}, 50, 30, agent{"a1", 5}},
}

var written = []string{
	`service == web`, `service == "web"`, "service == `web`", `service=="web"`, `service != web`, `  service == web  `,
	`not service == web`, `not not service == web`, `not (service == web)`, `(service == web)`, `((service == web))`,
	`service == web and port == 80`, `service == web or port == 5432`, `service == db or service == web and port == 80`,
	`(service == db or service == web) and port == 80`, `not service == web and port == 80`, `not (service == web and port == 80)`,
	`port == 80`, `port != 80`, `port == "80"`, `port == eighty`, `port == 80.5`, `port contains 8`, `port is empty`, `80 in port`, `port matches "8"`,
	`weight == 100`, `ttl == 10`, `agent.id == a1`, `agent.epoch == 6`, `agent == a1`,
	`tags contains blue`, `tags not contains blue`, `blue in tags`, `blue not in tags`, `"blue" in tags`, `tags == blue`, `tags matches blue`,
	`tags is empty`, `tags is not empty`, `meta is empty`, `meta is not empty`, `meta == x`,
	`meta.version == 7`, `meta.version == "7"`, `meta.version != 7`, `meta["version"] == 7`, `meta["app-name"] == shop`, `meta.app-name == shop`,
	`meta["app-name"] contains ho`, `meta contains version`, `version in meta`, `"app-name" in meta`, `"app-name" not in meta`,
	`meta.version is empty`, `meta.version is not empty`, `meta.none == ""`, `meta.none != ""`, `meta.none is empty`, `meta.none matches ".*"`,
	`meta.none not matches ".*"`, `x in meta.none`, `x not in meta.none`, `meta.none contains x`, `meta.none not contains x`, `meta.k == "a b"`,
	`zone contains eu`, `eu in zone`, `eu not in zone`, `zone is empty`, `zone is not empty`, `zone == ""`, `zone == "eu-1"`, `zone == eu-1`,
	`address matches "^10"`, `address matches "0"`, `address not matches "^10"`, "address matches `\\.2$`", `address matches "\\.2$"`, `address matches "\.2$"`,
	`address matches "("`, `address matches "^10\\.0\\.0\\.[0-9]+$"`, `id matches "(?i)WEB"`, `id matches "a{1001}"`,
	`"/meta/version" == 7`, `"/meta/app-name" == shop`, `"/service" == web`,
	`nosuch == 1`, `service.x == 1`, `agent.nosuch == 1`, `service`, `service ==`, `== web`, `service = web`, `service == web and`, `and`, ``, ` `,
	`(service == web`, `service == web)`, `service == web port == 80`, `service is`, `service is nothing`, `service not web`, `service == "web`,
	`service == 'web'`, `service == web && port == 80`, `service == -5`, `port == -5`, `port == 080`, `service == web.x`, `service == 1.5`, `service == 1.2.3`,
	`meta.k.x == 1`, `meta[version] == 7`, `meta["version" == 7`, `service == not`, `service == and`, `service in web`, `web in service`,
}

var atoms = []string{
	`service == web`, `service != db`, `port == 80`, `port != 8080`, `tags contains v1`, `blue not in tags`, `meta.version == 7`, `meta.version != 7`,
	`zone is empty`, `meta.none is not empty`, `address matches "[12]$"`, `status not matches "ing"`, `"version" in meta`, `agent.id == a1`,
}

func random(r *rand.Rand, depth int) string {
	switch k := r.Intn(6); {
	case depth == 0 || k == 0:
		return atoms[r.Intn(len(atoms))]
	case k == 1:
		return "not " + random(r, 0)
	case k == 2:
		return "not (" + random(r, depth-1) + ")"
	case k == 3:
		return "(" + random(r, depth-1) + ")"
	case k == 4:
		return random(r, depth-1) + " and " + random(r, depth-1)
	default:
		return random(r, depth-1) + " or " + random(r, depth-1)
	}
}

func evaluate(filter string) string {
	evaluator, err := bexpr.CreateEvaluator(filter)
	if err != nil {
		return "error"
	}
	var passes strings.Builder
	for _, record := range records {
		passed, err := evaluator.Evaluate(record)
		if err != nil {
			return "error"
		}
		if passed {
			passes.WriteByte('1')
		} else {
			passes.WriteByte('0')
		}
	}
	return passes.String()
}

func main() {
	filters := written
	r := rand.New(rand.NewSource(1))
	for i := 0; i < 300; i++ {
		filters = append(filters, random(r, 4))
	}
	for _, filter := range filters {
		fmt.Printf("%s\t%s\n", filter, evaluate(filter))
	}
}
