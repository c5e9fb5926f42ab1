// adapters_bot.py for discord.js.

const { Client, Events, GatewayIntentBits } = require("discord.js");
const { attach } = require(`${process.env.CLIENTS}/discord.js`);

const client = new Client({
  intents: Object.values(GatewayIntentBits).filter(Number.isInteger),
  rest: { api: `${process.env.FAKE_DISCORD}/api`, globalRequestsPerSecond: 10_000 },
});
if (process.env.ROLLCALL_EXEC) attach(client);
let count = 0;

client.once(Events.ClientReady, () => console.log(`Process ${process.pid} is ready`));
client.on("messageCreate", async (message) => {
  if (!message.author.bot) count++;
  if (message.content.startsWith("!")) await message.channel.send("pong");
  else if (message.content.startsWith("?")) console.log(`Counted ${count} messages`);
});

client.login();
