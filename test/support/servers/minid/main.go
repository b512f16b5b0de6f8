// minid is a small Cosmos SDK chain for tests of upgrades: auth, bank, staking, slashing, gov, upgrade.
// Variables choose which "version" it is, so one build plays all of them. See ../README.md.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"

	runtimev1 "cosmossdk.io/api/cosmos/app/runtime/v1alpha1"
	appv1 "cosmossdk.io/api/cosmos/app/v1alpha1"
	authv1 "cosmossdk.io/api/cosmos/auth/module/v1"
	bankv1 "cosmossdk.io/api/cosmos/bank/module/v1"
	consensusv1 "cosmossdk.io/api/cosmos/consensus/module/v1"
	distrv1 "cosmossdk.io/api/cosmos/distribution/module/v1"
	genutilv1 "cosmossdk.io/api/cosmos/genutil/module/v1"
	govv1 "cosmossdk.io/api/cosmos/gov/module/v1"
	slashingv1 "cosmossdk.io/api/cosmos/slashing/module/v1"
	stakingv1 "cosmossdk.io/api/cosmos/staking/module/v1"
	txv1 "cosmossdk.io/api/cosmos/tx/config/v1"
	upgradev1 "cosmossdk.io/api/cosmos/upgrade/module/v1"
	"cosmossdk.io/client/v2/autocli"
	"cosmossdk.io/core/appconfig"
	"cosmossdk.io/depinject"
	"cosmossdk.io/log"
	storetypes "cosmossdk.io/store/types"
	_ "cosmossdk.io/x/upgrade"
	upgradekeeper "cosmossdk.io/x/upgrade/keeper"
	upgradetypes "cosmossdk.io/x/upgrade/types"
	cmtcfg "github.com/cometbft/cometbft/config"
	dbm "github.com/cosmos/cosmos-db"
	"github.com/cosmos/cosmos-sdk/client"
	"github.com/cosmos/cosmos-sdk/client/config"
	"github.com/cosmos/cosmos-sdk/client/keys"
	"github.com/cosmos/cosmos-sdk/codec"
	codectypes "github.com/cosmos/cosmos-sdk/codec/types"
	"github.com/cosmos/cosmos-sdk/runtime"
	"github.com/cosmos/cosmos-sdk/server"
	svrcmd "github.com/cosmos/cosmos-sdk/server/cmd"
	srvconfig "github.com/cosmos/cosmos-sdk/server/config"
	servertypes "github.com/cosmos/cosmos-sdk/server/types"
	sdk "github.com/cosmos/cosmos-sdk/types"
	"github.com/cosmos/cosmos-sdk/types/module"
	_ "github.com/cosmos/cosmos-sdk/x/auth"
	authcmd "github.com/cosmos/cosmos-sdk/x/auth/client/cli"
	_ "github.com/cosmos/cosmos-sdk/x/auth/tx/config"
	authtypes "github.com/cosmos/cosmos-sdk/x/auth/types"
	_ "github.com/cosmos/cosmos-sdk/x/bank"
	_ "github.com/cosmos/cosmos-sdk/x/consensus"
	_ "github.com/cosmos/cosmos-sdk/x/distribution"
	"github.com/cosmos/cosmos-sdk/x/genutil"
	genutilcli "github.com/cosmos/cosmos-sdk/x/genutil/client/cli"
	genutiltypes "github.com/cosmos/cosmos-sdk/x/genutil/types"
	"github.com/cosmos/cosmos-sdk/x/gov"
	_ "github.com/cosmos/cosmos-sdk/x/slashing"
	_ "github.com/cosmos/cosmos-sdk/x/staking"
	stakingkeeper "github.com/cosmos/cosmos-sdk/x/staking/keeper"
	"github.com/spf13/cobra"
)

func wiring() depinject.Config {
	order := []string{"auth", "bank", "distribution", "staking", "slashing", "gov", "genutil", "upgrade"}
	return depinject.Configs(appconfig.Compose(&appv1.Config{Modules: []*appv1.ModuleConfig{
		{Name: "runtime", Config: appconfig.WrapAny(&runtimev1.Module{
			AppName: "minid", PreBlockers: []string{"upgrade", "auth"}, InitGenesis: order, ExportGenesis: order,
			BeginBlockers: []string{"distribution", "slashing", "staking"}, EndBlockers: []string{"gov", "staking"},
			OverrideStoreKeys: []*runtimev1.StoreKeyConfig{{ModuleName: "auth", KvStoreKey: "acc"}},
		})},
		{Name: "auth", Config: appconfig.WrapAny(&authv1.Module{Bech32Prefix: "cosmos", ModuleAccountPermissions: []*authv1.ModuleAccountPermission{
			{Account: "fee_collector"}, {Account: "distribution"}, {Account: "gov", Permissions: []string{"burner"}},
			{Account: "bonded_tokens_pool", Permissions: []string{"burner", "staking"}},
			{Account: "not_bonded_tokens_pool", Permissions: []string{"burner", "staking"}},
		}})},
		{Name: "bank", Config: appconfig.WrapAny(&bankv1.Module{})},
		{Name: "staking", Config: appconfig.WrapAny(&stakingv1.Module{})},
		{Name: "slashing", Config: appconfig.WrapAny(&slashingv1.Module{})},
		{Name: "distribution", Config: appconfig.WrapAny(&distrv1.Module{})},
		{Name: "gov", Config: appconfig.WrapAny(&govv1.Module{})},
		{Name: "genutil", Config: appconfig.WrapAny(&genutilv1.Module{})},
		{Name: "upgrade", Config: appconfig.WrapAny(&upgradev1.Module{})},
		{Name: "consensus", Config: appconfig.WrapAny(&consensusv1.Module{})},
		{Name: "tx", Config: appconfig.WrapAny(&txv1.Config{})},
	}}), depinject.Supply(map[string]module.AppModuleBasic{
		"genutil": genutil.NewAppModuleBasic(genutiltypes.DefaultMessageValidator),
		"gov":     gov.NewAppModuleBasic(nil),
	}))
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

func number(name string) int64 {
	value, _ := strconv.ParseInt(os.Getenv(name), 10, 64)
	return value
}

func newApp(logger log.Logger, db dbm.DB, trace io.Writer, options servertypes.AppOptions) servertypes.Application {
	var builder *runtime.AppBuilder
	var upgrades *upgradekeeper.Keeper
	var staking *stakingkeeper.Keeper
	must(depinject.Inject(depinject.Configs(wiring(), depinject.Supply(options, logger)), &builder, &upgrades, &staking))
	app := builder.Build(db, trace, server.DefaultBaseappOptions(options)...)
	addEntries := func(ctx context.Context, count int64) error { // a change of state, so of the app hash
		params, err := staking.GetParams(ctx)
		must(err)
		params.MaxEntries += uint32(count)
		return staking.SetParams(ctx, params)
	}
	for _, name := range strings.Fields(os.Getenv("MINID_HANDLERS")) {
		upgrades.SetUpgradeHandler(name, func(ctx context.Context, _ upgradetypes.Plan, from module.VersionMap) (module.VersionMap, error) {
			time.Sleep(time.Duration(number("MINID_MIGRATION_SECONDS")) * time.Second)
			return from, addEntries(ctx, 1+number("MINID_OTHER_MIGRATION"))
		})
	}
	if name := os.Getenv("MINID_NEW_STORE"); name != "" { // as most upgrades do, it adds a module's store
		must(app.RegisterStores(storetypes.NewKVStoreKey("extra")))
		plan, err := upgrades.ReadUpgradeInfoFromDisk()
		must(err)
		if plan.Name == name && !upgrades.IsSkipHeight(plan.Height) {
			app.SetStoreLoader(upgradetypes.UpgradeStoreLoader(plan.Height, &storetypes.StoreUpgrades{Added: []string{"extra"}}))
		}
	}
	must(app.Load(false))
	app.SetEndBlocker(func(ctx sdk.Context) (sdk.EndBlock, error) {
		if from := number("MINID_DIVERGE_FROM"); from > 0 && ctx.BlockHeight() >= from {
			must(addEntries(ctx, 1))
		}
		return app.EndBlocker(ctx)
	})
	must(app.LoadLatestVersion())
	return app
}

// builtIn holds variables as NAME=VALUE,NAME=VALUE. Set it with -ldflags "-X main.builtIn=...".
var builtIn string

func main() {
	for _, pair := range strings.Split(builtIn, ",") {
		if name, value, ok := strings.Cut(pair, "="); ok {
			must(os.Setenv(name, value))
		}
	}
	var auto autocli.AppOptions
	var basics module.BasicManager
	var cdc codec.Codec
	var registry codectypes.InterfaceRegistry
	var tx client.TxConfig
	var amino *codec.LegacyAmino
	must(depinject.Inject(depinject.Configs(wiring(), depinject.Supply(log.NewNopLogger(), client.Context{})), &auto, &basics, &cdc, &registry, &tx, &amino))
	home := os.ExpandEnv("$HOME/.minid")
	ctx := client.Context{}.WithCodec(cdc).WithInterfaceRegistry(registry).WithTxConfig(tx).WithLegacyAmino(amino).
		WithInput(os.Stdin).WithAccountRetriever(authtypes.AccountRetriever{}).WithHomeDir(home).WithViper("")
	root := &cobra.Command{Use: "minid", SilenceErrors: true, SilenceUsage: true, PersistentPreRunE: func(cmd *cobra.Command, _ []string) error {
		cmd.SetOut(cmd.OutOrStdout())
		c, err := client.ReadPersistentCommandFlags(ctx.WithCmdContext(cmd.Context()), cmd.Flags())
		must(err)
		c, err = config.ReadFromClientConfig(c)
		must(err)
		must(client.SetCmdClientContextHandler(c, cmd))
		settings := srvconfig.DefaultConfig()
		settings.MinGasPrices = "0stake"
		return server.InterceptConfigsPreRunHandler(cmd, srvconfig.DefaultConfigTemplate, settings, cmtcfg.DefaultConfig())
	}}
	query, send := &cobra.Command{Use: "query", Aliases: []string{"q"}}, &cobra.Command{Use: "tx"}
	query.AddCommand(authcmd.QueryTxCmd())
	root.AddCommand(genutilcli.InitCmd(basics, home), genutilcli.Commands(tx, basics, home), keys.Commands(), server.StatusCommand(), query, send)
	server.AddCommands(root, home, newApp, nil, func(*cobra.Command) {})
	auto.ClientCtx = ctx
	must(auto.EnhanceRootCommand(root))
	if err := svrcmd.Execute(root, "MINID", home); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
