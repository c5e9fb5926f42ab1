import type { Client } from "discord.js";

/** Makes the client run the shards that `member-agent exec` gave it, identify in its turn, and report its state and figures. */
export function attach<Bot extends Client>(client: Bot): Bot;
