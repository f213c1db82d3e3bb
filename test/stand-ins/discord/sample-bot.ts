/**
 * A small bot built on the real discord.js, for testing the fake Discord server itself. It uses slash commands,
 * autocomplete, buttons, a modal, a thread and a file upload.
 *
 * The numeric `type` values are Discord's option types in the commands, and its component types (see components.ts) in
 * the modal and the card.
 */
import {
  type ChatInputCommandInteraction,
  Client,
  Events,
  GatewayIntentBits,
  type Interaction,
  MessageFlags,
  type RESTPutAPIApplicationCommandsJSONBody,
} from 'discord.js'
import type { DiscordStandIn } from './index.ts'

const spanish = (text: string) => ({ 'es-ES': text, 'es-419': text })

const nodeOption = {
  type: 3,
  name: 'node',
  description: 'Node',
  description_localizations: spanish('Nodo'),
  autocomplete: true,
} as const

export const sampleCommands: RESTPutAPIApplicationCommandsJSONBody = [
  {
    name: 'vm',
    description: 'Machines',
    description_localizations: spanish('Máquinas'),
    default_member_permissions: '2147483648',
    options: [
      {
        type: 1,
        name: 'start',
        description: 'Start a machine',
        options: [
          { type: 4, name: 'vmid', description: 'Number', required: true, min_value: 100, max_value: 999_999_999 },
          nodeOption,
          { type: 5, name: 'force', description: 'At once' },
        ],
      },
      { type: 1, name: 'form', description: 'Ask for the rest', options: [] },
    ],
  },
  { name: 'late', description: 'Answers too late' },
  { name: 'private', description: 'Answers one person' },
]

const modal = {
  custom_id: 'create',
  title: 'New machine',
  components: [
    {
      type: 18,
      label: 'Name',
      component: { type: 4, custom_id: 'name', style: 1, required: true, max_length: 20, value: 'web' },
    },
    {
      type: 18,
      label: 'Node',
      component: {
        type: 3,
        custom_id: 'node',
        required: false,
        options: ['pve1', 'pve2'].map((node) => ({ label: node, value: node, default: node === 'pve2' })),
      },
    },
  ],
} as const

/** Returns a message with the text and a Cancel button in a container. */
export const card = (text: string) => ({
  flags: MessageFlags.IsComponentsV2 as const,
  components: [
    {
      type: 17,
      components: [
        { type: 10, content: text },
        { type: 1, components: [{ type: 2, style: 4, label: 'Cancel', custom_id: 'cancel:7' }] },
      ],
    },
  ] as never,
  allowedMentions: { parse: [] },
})

export interface SampleBot {
  client: Client
  /** The errors from the bot's interaction handler and its gateway connection. */
  errors: { message: string; code?: unknown }[]
  /** The IDs of the interactions that the bot received, including duplicates. */
  heard: string[]
  /** Lets `/late` respond. It waits until this is called. */
  letGo(): void
}

async function handleCommand(interaction: ChatInputCommandInteraction, released: Promise<void>): Promise<void> {
  const { commandName, options } = interaction
  if (commandName === 'late') await released
  if (commandName === 'private') {
    await interaction.deferReply({ flags: MessageFlags.Ephemeral })
    await interaction.editReply({ content: 'Only you.' })
    await interaction.followUp({ content: 'And this.', flags: MessageFlags.Ephemeral })
    return
  }
  if (options.getSubcommand(false) === 'form') return void (await interaction.showModal(modal as never))
  await interaction.deferReply({ flags: MessageFlags.Ephemeral })
  if (!interaction.channel?.isSendable()) return
  const text = `start ${options.getInteger('vmid')} on ${options.getString('node')}`
  const message = await interaction.channel.send({
    ...card(`${text}: running`),
    nonce: interaction.id,
    enforceNonce: true,
  })
  await message.edit(card(`${text}: done`))
  const thread = await message.startThread({ name: text })
  await thread.send({ content: 'Log', files: [{ attachment: Buffer.from('TASK OK'), name: 'task.log' }] })
  await interaction.deleteReply()
}

async function handleInteraction(interaction: Interaction, released: Promise<void>): Promise<void> {
  if (interaction.isAutocomplete()) {
    const typed = interaction.options.getFocused()
    const nodes = ['pve1', 'pve2'].filter((node) => node.startsWith(typed))
    await interaction.respond(nodes.map((node) => ({ name: node, value: node })))
  } else if (interaction.isChatInputCommand()) await handleCommand(interaction, released)
  else if (interaction.isButton()) await interaction.update(card('cancelled'))
  else if (interaction.isModalSubmit()) {
    const { fields } = interaction
    const text = `${fields.getTextInputValue('name')} on ${fields.getStringSelectValues('node')}`
    await interaction.reply({ content: text, flags: MessageFlags.Ephemeral })
  }
}

/** Starts the bot, and resolves once it is ready and has registered its commands. */
export async function sampleBot(discord: DiscordStandIn): Promise<SampleBot> {
  const heard: string[] = []
  const errors: SampleBot['errors'] = []
  let letGo = () => {}
  const released = new Promise<void>((resolve) => {
    letGo = resolve
  })
  // Upload with Node's `fetch`, as Quorum does. By default, an upload hangs if an earlier test has loaded our undici.
  const rest = { api: discord.apiUrl, makeRequest: fetch as never }
  const client = new Client({ intents: [GatewayIntentBits.Guilds], rest })
  client.on(Events.ShardError, (error) => errors.push(error))
  client.on(Events.InteractionCreate, (interaction) => {
    heard.push(interaction.id)
    handleInteraction(interaction, released).catch((error) => errors.push(error))
  })
  const ready = new Promise((resolve) => client.once(Events.ClientReady, resolve))
  await client.login(discord.token)
  await ready
  await client.application!.commands.set(sampleCommands as never, discord.guildId)
  return { client, errors, heard, letGo }
}
