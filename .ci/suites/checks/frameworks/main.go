// A gRPC server and client that uses only its framework for discovery, as that framework's manual shows it.
//
//	frameworks FRAMEWORK HOST:PORT NAME TARGET
//
// It registers as NAME in the etcd of its host. At the port 100 above its own, "/call" calls TARGET and returns the address that has
// responded, and "/call?proxy=HOST:PORT&service=NAME" calls through a proxy. The framework "none" only serves.
package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	kitexregistry "github.com/cloudwego/kitex/pkg/registry"
	kratosetcd "github.com/go-kratos/kratos/contrib/registry/etcd/v2"
	"github.com/go-kratos/kratos/v2"
	kratosgrpc "github.com/go-kratos/kratos/v2/transport/grpc"
	kitexetcd "github.com/kitex-contrib/registry-etcd"
	"github.com/zeromicro/go-zero/core/conf"
	"github.com/zeromicro/go-zero/zrpc"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/naming/endpoints"
	"go.etcd.io/etcd/client/v3/naming/resolver"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health"
	healthpb "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/peer"
)

const sidecar = "127.0.0.1:2379"

var plainText = grpc.WithTransportCredentials(insecure.NewCredentials())

// A framework registers and serves in the background, and returns the source of connections to the target.
type framework func(address, name, target string) func() *grpc.ClientConn

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func serve(address string) {
	server := grpc.NewServer()
	healthpb.RegisterHealthServer(server, health.NewServer())
	listener := must(net.Listen("tcp", address))
	go func() { check(server.Serve(listener)) }()
}

func etcd() *clientv3.Client {
	return must(clientv3.NewFromURL("http://" + sidecar))
}

func withNone(address, _, _ string) func() *grpc.ClientConn {
	serve(address)
	return nil
}

// etcd's package leaves the lease to the program.
func withNaming(address, name, target string) func() *grpc.ClientConn {
	serve(address)
	client, background := etcd(), context.Background()
	lease := must(client.Grant(background, 60)).ID
	manager := must(endpoints.NewManager(client, name))
	check(manager.AddEndpoint(background, name+"/"+address, endpoints.Endpoint{Addr: address}, clientv3.WithLease(lease)))
	renewals := must(client.KeepAlive(background, lease))
	go func() {
		for range renewals {
		}
	}()
	return sync.OnceValue(func() *grpc.ClientConn {
		return must(grpc.NewClient("etcd:///"+target, grpc.WithResolvers(must(resolver.NewBuilder(client))), plainText,
			grpc.WithDefaultServiceConfig(`{"loadBalancingPolicy":"round_robin"}`)))
	})
}

func withGoZero(address, name, target string) func() *grpc.ClientConn {
	var server zrpc.RpcServerConf
	check(conf.LoadFromJsonBytes(fmt.Appendf(nil, `{"Name":%q,"ListenOn":%q,"Etcd":{"Hosts":[%q],"Key":%[1]q}}`, name, address, sidecar), &server))
	go zrpc.MustNewServer(server, func(*grpc.Server) {}).Start()
	return sync.OnceValue(func() *grpc.ClientConn {
		var client zrpc.RpcClientConf
		check(conf.LoadFromJsonBytes(fmt.Appendf(nil, `{"Etcd":{"Hosts":[%q],"Key":%q}}`, sidecar, target), &client))
		return zrpc.MustNewClient(client).Conn()
	})
}

func withKratos(address, name, target string) func() *grpc.ClientConn {
	registry := kratosetcd.New(etcd())
	app := kratos.New(kratos.Name(name), kratos.Version("v1"), kratos.Server(kratosgrpc.NewServer(kratosgrpc.Address(address))),
		kratos.Registrar(registry))
	go func() { check(app.Run()) }()
	return sync.OnceValue(func() *grpc.ClientConn {
		return must(kratosgrpc.DialInsecure(context.Background(), kratosgrpc.WithEndpoint("discovery:///"+target),
			kratosgrpc.WithDiscovery(registry)))
	})
}

// Kitex's own transport needs generated code, so only its registry and its resolver are used.
func withKitex(address, name, target string) func() *grpc.ClientConn {
	serve(address)
	check(must(kitexetcd.NewEtcdRegistry([]string{sidecar})).Register(&kitexregistry.Info{
		ServiceName: name, Addr: must(net.ResolveTCPAddr("tcp", address)), Weight: 10, Tags: map[string]string{"protocol": "grpc"}}))
	lookup := must(kitexetcd.NewEtcdResolver([]string{sidecar}))
	var connections sync.Map
	return func() *grpc.ClientConn {
		found := must(lookup.Resolve(context.Background(), target)).Instances
		chosen := found[rand.N(len(found))].Address().String()
		connection, _ := connections.LoadOrStore(chosen, must(grpc.NewClient(chosen, plainText)))
		return connection.(*grpc.ClientConn)
	}
}

func call(response http.ResponseWriter, connection *grpc.ClientConn) {
	limited, cancel := context.WithTimeout(context.Background(), 10*time.Second)
	defer cancel()
	var responder peer.Peer
	if _, err := healthpb.NewHealthClient(connection).Check(limited, &healthpb.HealthCheckRequest{}, grpc.Peer(&responder)); err != nil {
		http.Error(response, err.Error(), http.StatusBadGateway)
		return
	}
	fmt.Fprint(response, responder.Addr)
}

func main() {
	frameworks := map[string]framework{"none": withNone, "etcd-naming": withNaming, "go-zero": withGoZero, "kratos": withKratos, "kitex": withKitex}
	connect := frameworks[os.Args[1]](os.Args[2], os.Args[3], os.Args[4])
	control := must(net.ResolveTCPAddr("tcp", os.Args[2]))
	control.Port += 100
	check(http.ListenAndServe(control.String(), http.HandlerFunc(func(response http.ResponseWriter, request *http.Request) {
		if proxy := request.FormValue("proxy"); proxy != "" {
			connection := must(grpc.NewClient(proxy, plainText, grpc.WithAuthority(request.FormValue("service"))))
			defer connection.Close()
			call(response, connection)
		} else {
			call(response, connect())
		}
	})))
}
