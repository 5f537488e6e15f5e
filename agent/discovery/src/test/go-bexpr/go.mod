module go-bexpr-cases

go 1.27

require (
	github.com/hashicorp/go-bexpr v0.1.17 // indirect
	github.com/mitchellh/mapstructure v1.5.0 // indirect
	github.com/mitchellh/pointerstructure v1.2.1 // indirect
)
