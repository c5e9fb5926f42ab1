// A discordgo bot that speaks Rollcall's channel, with one shard in each process. See docs/bots/other-libraries.md.
//
//	go mod tidy && go build -o bot .
//	DISCORD_TOKEN=... member-agent start -- ./bot
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/bwmarrin/discordgo"
	"github.com/gorilla/websocket"
)

type object = map[string]any

var (
	channel    = must(net.Dial("unix", variable("ROLLCALL_CHANNEL")))
	shard      = must(strconv.Atoi(variable("SHARD_ID"))) // Missing with --shards 2 and more.
	turns      = make(chan time.Time, 1)
	turnEnds   time.Time
	identified atomic.Bool
	closeCode  atomic.Int32
)

func main() {
	bot := must(discordgo.New("Bot " + variable("DISCORD_TOKEN")))
	bot.ShardID, bot.ShardCount = shard, must(strconv.Atoi(variable("SHARD_COUNT")))
	bot.Identify.Intents = discordgo.IntentGuilds | discordgo.IntentGuildMessages | discordgo.IntentMessageContent
	bot.LogLevel, discordgo.Logger = discordgo.LogDebug, watchLog
	bot.SyncEvents = true // Keeps the reports in order. Slow handlers need a goroutine.
	bot.AddHandler(func(*discordgo.Session, *discordgo.Ready) { reportConnected() })
	bot.AddHandler(func(*discordgo.Session, *discordgo.Resumed) { reportConnected() })
	bot.AddHandler(func(*discordgo.Session, *discordgo.Disconnect) { reportDisconnected() })
	bot.AddHandler(func(_ *discordgo.Session, message *discordgo.MessageCreate) {
		if strings.HasPrefix(message.Content, "!ping") && !message.Author.Bot {
			go bot.ChannelMessageSendComplex(message.ChannelID, &discordgo.MessageSend{
				Content: "pong" + message.Content[len("!ping"):], AllowedMentions: &discordgo.MessageAllowedMentions{}})
		}
	})

	send(object{"type": "hello"})
	go readChannel()
	if err := bot.Open(); err != nil {
		noteClose(err)
		log.Fatal(err)
	}
	if !identified.Load() {
		log.Fatal("this version of discordgo does not log its identifies, so they cannot be guarded")
	}

	figures := object{"id": shard}
	for range time.Tick(time.Second) {
		measure(bot, figures)
		send(object{"type": "figures", "shards": []object{figures}})
		send(object{"type": "alive"})
	}
}

// watchLog stands in for the hooks that discordgo lacks. The library calls it before it acts, and waits for it.
func watchLog(level, _ int, format string, arguments ...any) {
	switch {
	case strings.HasPrefix(format, "connecting to gateway") && !identified.Load():
		awaitTurn() // Before connecting, because discordgo sends no heartbeats until it has identified.
	case strings.HasSuffix(format, "in response to Op9"):
		log.Fatal("Discord ended the session; exiting to identify in turn")
	case strings.HasPrefix(format, "Identify Packet"):
		if identified.Swap(true) {
			log.Fatal("the session is lost; exiting to identify in turn")
		}
		awaitTurn() // Returns at once, unless connecting outlasted the turn.
	case level <= discordgo.LogWarning: // Debug lines contain the token.
		log.Printf(format, arguments...)
		for _, argument := range arguments {
			noteClose(argument)
		}
	}
}

func awaitTurn() {
	for !time.Now().Before(turnEnds) {
		send(object{"type": "identify", "shard": shard})
		turnEnds = <-turns
	}
}

func readChannel() {
	for decoder := json.NewDecoder(channel); ; {
		var line struct {
			Type, Message string
			Until         int64
		}
		if err := decoder.Decode(&line); err != nil {
			log.Fatal("lost the channel: ", err)
		}
		switch line.Type {
		case "turn":
			turns <- time.UnixMilli(line.Until)
		case "refused", "error":
			log.Fatal(line.Message)
		}
	}
}

func noteClose(value any) {
	if closed, ok := value.(*websocket.CloseError); ok {
		closeCode.Store(int32(closed.Code))
		reportDisconnected()
	}
}

func reportConnected() {
	closeCode.Store(0)
	send(object{"type": "state", "state": "connected"})
}

func reportDisconnected() {
	line := object{"type": "state", "state": "disconnected"}
	if code := closeCode.Load(); code != 0 {
		line["close_code"] = code
	}
	send(line)
}

func measure(bot *discordgo.Session, figures object) {
	bot.State.RLock()
	figures["guilds"] = len(bot.State.Guilds)
	bot.State.RUnlock()
	if bot.TryRLock() { // A reconnect holds the lock.
		// The latency is negative while a heartbeat is unanswered, and wrong without a connection.
		if latency := bot.HeartbeatLatency(); latency > 0 && bot.DataReady {
			figures["latency"] = latency.Seconds()
		}
		bot.RUnlock()
	}
}

// send writes a line in one call, so goroutines cannot interleave.
func send(line object) {
	must(fmt.Fprintf(channel, "%s\n", must(json.Marshal(line))))
}

func variable(name string) string {
	value := os.Getenv(name)
	if value == "" {
		log.Fatalf("%s is not set. Run this under member-agent exec, with one shard in each process.", name)
	}
	return value
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
