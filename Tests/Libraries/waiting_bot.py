"""A bot whose commands wait for their user: `waiting_bot.py LIBRARY`. It notes what it does in the file MOVING.

`ask` waits for two messages, a reaction, a click and a form. `pages` leaves a paginator behind. A switch waits in its hook
while the file MOVING.hold exists. It serves PORT. With TELL it calls all when ready, and with FAIL it cannot restore.
"""

import asyncio
import contextlib
import importlib
import os
import sys

import rollcall_adapters
import yarl
from moving_parts import note
from rollcall_adapters import clicks
from rollcall_adapters.together import peers

FAKE, TOKEN = os.environ["FAKE_DISCORD"], os.environ["DISCORD_TOKEN"]
API, LONG = f"{FAKE}/api/v10", 600
library, others, tasks = sys.argv[1], rollcall_adapters.peers(None), []
# The tests must also pass on a slow machine.
clicks.HOLD_SECONDS_MIN = clicks.HOLD_SECONDS_MAX = clicks.CALL_SECONDS = clicks.CHECK_SECONDS = 20
clicks.NOTICE_LIFE_SECONDS = peers.SWITCH_SECONDS = 20
others.handle("tell")(lambda _: note("told"))


@others.before_switch
async def hold():
    note("saving")
    while os.path.exists(os.environ["MOVING"] + ".hold"):
        await asyncio.sleep(0.05)


@others.after_switch
def restore():
    assert "FAIL" not in os.environ


@others.while_active
async def serve():
    async with await asyncio.start_server(lambda *_: None, "127.0.0.1", int(os.environ.get("PORT", 0))):
        note("serving")
        try:
            await asyncio.Event().wait()
        finally:
            await asyncio.sleep(1)
            note("served")


async def on_started():
    async def listen():
        while True:
            with contextlib.suppress(asyncio.TimeoutError):
                await next_reaction()
                note("background")

    tasks.append(asyncio.create_task(listen()))
    if "TELL" in os.environ:
        note("telling")
        await asyncio.wait_for(others.call("tell"), LONG)


async def on_text(text, message):
    if text.startswith("ask"):
        note("asking")
        async for _ in two_words():
            note("word")
        await next_reaction()
        note("reaction")
        await confirm(message)
    elif text.startswith("pages"):
        note(f"paging {await paginate(message)}")
    elif text.startswith("word"):
        note("listener")


if library == "hikari":
    import hikari

    bot = hikari.GatewayBot(TOKEN, rest_url=API, banner=None)
    DEFER = hikari.ResponseType.DEFERRED_MESSAGE_CREATE

    async def two_words():
        with bot.stream(hikari.GuildMessageCreateEvent, LONG).filter(lambda event: event.is_human) as stream:
            async for event in stream.limit(2):
                yield event

    def next_reaction():
        return bot.wait_for(hikari.ShardPayloadEvent, LONG, lambda event: event.name == "MESSAGE_REACTION_ADD")

    async def confirm(message):
        def wait(name):
            return bot.wait_for(hikari.InteractionCreateEvent, LONG, lambda event: event.interaction.custom_id == name)

        await message.respond(component=bot.rest.build_message_action_row().add_interactive_button(1, "yes", label="Yes"))
        note("confirming")
        row = bot.rest.build_modal_action_row().add_text_input("text", "Text")
        await (await wait("yes")).interaction.create_modal_response("Why?", "why", component=row)
        note("click")
        await (await wait("why")).interaction.create_initial_response(DEFER)
        note("form")

    @bot.listen()
    async def on_interaction(event: hikari.InteractionCreateEvent):
        note("catch-all")
        await event.interaction.create_initial_response(DEFER)

    @bot.listen()
    async def on_ready(_: hikari.StartedEvent):
        await on_started()

    @bot.listen()
    async def on_message(event: hikari.GuildMessageCreateEvent):
        await on_text(event.content or "", event.message)

    rollcall_adapters.attach(bot).run(check_for_updates=False)

elif library == "interactions.py":
    import interactions
    from interactions.ext.paginators import Paginator

    interactions.api.http.route.Route.BASE = API
    intents = interactions.Intents
    bot = interactions.Client(intents=intents.GUILDS | intents.GUILD_MESSAGES | intents.GUILD_MESSAGE_REACTIONS)

    async def two_words():
        for _ in range(2):
            yield await bot.wait_for("message_create", lambda event: event.message.content.startswith("word"))

    def next_reaction():
        return bot.wait_for("raw_message_reaction_add", timeout=LONG)

    async def confirm(message):
        await message.channel.send(components=(button := interactions.Button(style=1, label="Yes", custom_id="yes")))
        note("confirming")
        form = interactions.Modal(interactions.ShortText(label="Text"), title="Why?", custom_id="why")
        await (await bot.wait_for_component(components=button, timeout=LONG)).ctx.send_modal(form)
        note("click")
        await (await bot.wait_for_modal(form, timeout=LONG)).defer()
        note("form")

    async def paginate(message):
        class Pages(Paginator):
            async def _on_button(self, context):
                await context.defer()
                note("page")
                self._timeout_task.run = False
                self._timeout_task.ping.set()

        class Context:
            send, author = message.channel.send, message.author

        await (pages := Pages.create_from_string(bot, "text", timeout=LONG)).send(Context)
        return f"{pages._uuid}|next"

    @interactions.component_callback("yes", "other")
    async def on_click(context):
        note("catch-all")
        await context.defer()

    @interactions.listen()
    async def on_startup():
        await on_started()

    @interactions.listen()
    async def on_message_create(event):
        await on_text(event.message.content, event.message)

    rollcall_adapters.attach(bot).start(TOKEN)

else:
    discord = importlib.import_module(library if library in ("disnake", "nextcord") else "discord")
    discord.http.Route.BASE = discord.http.Route.API_BASE_URL = API
    discord.gateway.DiscordWebSocket.DEFAULT_GATEWAY = yarl.URL(FAKE).with_scheme("ws") / "gateway-socket"
    bot, ui = discord.AutoShardedClient(intents=discord.Intents.default()), discord.ui

    def view_with(custom_id, callback, timeout):
        view, button = ui.View(timeout=timeout), ui.Button(label="Yes", custom_id=custom_id)
        button.callback = callback
        view.add_item(button)
        return view

    async def two_words():
        for _ in range(2):
            yield await bot.wait_for("message", check=lambda message: message.content.startswith("word"))

    def next_reaction():
        return bot.wait_for("raw_reaction_add", timeout=LONG)

    class Form(ui.Modal):
        async def callback(self, interaction):
            await interaction.response.defer()
            note("form")
            if library == "nextcord":
                self.stop()

        on_submit = callback

    async def confirm(message):
        async def on_click(interaction):
            field = (ui.InputText if library == "py-cord" else ui.TextInput)(label="Text", custom_id="text")
            fields = {"components": [field]} if library == "disnake" else {}
            form = Form(title="Why?", custom_id="why", timeout=LONG, **fields)
            if library != "disnake":
                form.add_item(field)
            await interaction.response.send_modal(form)
            note("click")
            view.stop()

        await message.channel.send(view=(view := view_with("yes", on_click, None)))
        note("confirming")
        await view.wait()

    async def paginate(message):
        async def turn(interaction):
            await interaction.response.defer()
            note("page")
            view.stop()

        await message.channel.send(view=(view := view_with(f"next-{message.id}", turn, LONG)))
        return f"next-{message.id}"

    @bot.event
    async def on_ready():
        async def answer(interaction):
            note("catch-all")
            await interaction.response.defer()

        for custom_id in ("yes", "other"):
            bot.add_view(view_with(custom_id, answer, None))
        await on_started()

    @bot.event
    async def on_message(message):
        await on_text(message.content, message)

    rollcall_adapters.attach(bot).run(TOKEN)
