/**
 * The `quorum register` command, which helps an admin add Quorum to a chat platform.
 *
 * For Slack, it prints a link that creates the app, or the app's manifest as JSON. For Discord, it prints the link that
 * adds the bot to a server, and then registers the slash commands through Discord's API.
 */
import { Argument, type Command } from 'commander'
import { newAppLink, manifest as slackManifest, usesSocketMode } from '../../chat/slack/manifest.ts'
import { type Config, ConfigFaults, loadConfig } from '../../config.ts'
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { languageOption } from './terminal-language.ts'

/**
 * Defines the command's arguments and action. Links go to stdout so that they can be piped, and instructions to stderr.
 */
export function configure(command: Command): void {
  command
    .addArgument(
      new Argument('[platform]', 'without it, the commands are registered if Discord has a token').choices([
        'slack',
        'discord',
      ]),
    )
    .addOption(languageOption())
    .option('--manifest', 'slack: print only the manifest, to paste into Slack; the default into a pipe')
    .option('--link', 'slack: print the link that creates the app, also into a pipe')
    .action(async (platform: string | undefined, { language, manifest, link }: Options) => {
      if (platform === 'slack') {
        // Default to the link at a terminal, and to the manifest in a pipe, where a script is reading it.
        const wantsLink = link || (process.stdout.isTTY && !manifest)
        return wantsLink ? printSlackLink(texts[language]) : printSlackManifest()
      }

      const hasSucceeded = await registerDiscord(texts[language], { isOptional: platform === undefined })
      if (!hasSucceeded) process.exitCode = 1
    })
}

interface Options {
  language: Language
  manifest?: boolean
  link?: boolean
}

const en = {
  slackNext: `Open this link. If Slack has not filled in the app Quorum, choose "From a manifest", press "Continue",
and paste this line as JSON in place of the example:

{manifest}

Choose the workspace and press "Next", then "Create and Install" (or "Create").
Copy what the last page shows under "Your app credentials". You get the rest in the new app:
  1. {first}
  2. Install App → Install to Workspace → SLACK_BOT_TOKEN (xoxb-…)
For an app that exists already, paste the manifest under App Manifest, save it and reinstall the app.`,
  discordNext: 'Open this link to add the bot to your server.',
  noToken: 'Discord has no token: set chat.discord.token in quorum.yaml.',
  refused:
    'Discord did not answer with the application: {why}. If it refuses the token, copy a new one from Bot → Reset Token.',
  registered: 'Commands registered in server {places}.',
  unchanged: 'The commands are registered already.',
  absent:
    'The bot is not in server {places} yet. It registers its commands there when it starts after you have added it.',
  failed: 'Commands NOT registered in server {place}: {why}.',
  everywhere: '* (all)',
} as const

const texts = defineTexts({
  en,
  es: {
    slackNext: `Abre este enlace. Si Slack no muestra la app Quorum ya completada, elige «From a manifest»,
presiona «Continue» y pega esta línea como JSON en lugar del ejemplo:

{manifest}

Elige el workspace y presiona «Next», luego «Create and Install» (o «Create»).
Copia lo que la última página muestre en «Your app credentials». Lo demás lo obtienes en la app nueva:
  1. {first}
  2. Install App → Install to Workspace → SLACK_BOT_TOKEN (xoxb-…)
Para una app que ya existe, pega el manifiesto en App Manifest, guárdalo y reinstala la app.`,
    discordNext: 'Abre este enlace para agregar el bot a tu servidor.',
    noToken: 'Discord no tiene token: define chat.discord.token en quorum.yaml.',
    refused:
      'Discord no respondió con la aplicación: {why}. Si rechaza el token, copia uno nuevo en Bot → Reset Token.',
    registered: 'Comandos registrados en el servidor {places}.',
    unchanged: 'Los comandos ya están registrados.',
    absent:
      'El bot todavía no está en el servidor {places}. Registra ahí sus comandos cuando arranca después de que lo agregues.',
    failed: 'Comandos NO registrados en el servidor {place}: {why}.',
    everywhere: '* (todos)',
  },
})

type Texts = typeof texts.en

/** Menu paths on Slack's website. They are kept out of `texts` because we don't translate Slack's page names. */
const createAppToken = 'Basic Information → App-Level Tokens → Generate → connections:write → SLACK_APP_TOKEN (xapp-…)'
const copySigningSecret = 'Basic Information → App Credentials → Signing Secret → SLACK_SIGNING_SECRET'

/**
 * Returns the settings that determine how Slack delivers events to us. This must work without a valid configuration,
 * because the app has to exist before there are any tokens to configure.
 */
function readSlackDelivery(): { publicUrl: string | undefined; socketMode: boolean } {
  const config = tryLoadConfig()
  return { publicUrl: config?.http.publicUrl, socketMode: usesSocketMode(config?.chat.slack) }
}

function printSlackManifest(): void {
  console.log(JSON.stringify(slackManifest(readSlackDelivery()), null, 2))
}

function printSlackLink(texts: Texts): void {
  const delivery = readSlackDelivery()
  const manifest = slackManifest(delivery)
  const firstStep = delivery.socketMode ? createAppToken : copySigningSecret

  console.log(newAppLink(manifest))
  console.error(interpolate(texts.slackNext, { first: firstStep, manifest: JSON.stringify(manifest) }))
}

/** Returns the configuration, or `undefined` if it is missing or invalid. */
function tryLoadConfig(): Config | undefined {
  try {
    return loadConfig({ role: 'tool' })
  } catch (error) {
    if (error instanceof ConfigFaults) return undefined
    throw error
  }
}

/**
 * Prints the link that adds the bot to a Discord server, and updates the registered slash commands. Returns whether it
 * succeeded.
 *
 * With `isOptional`, a missing token isn't an error. This lets a release phase run `quorum register` on every
 * deployment, even if Discord isn't used.
 */
async function registerDiscord(texts: Texts, { isOptional }: { isOptional: boolean }): Promise<boolean> {
  const { chat, clusters, classroom } = loadConfig({ role: 'tool' })
  const { token, guilds = [], apiUrl } = chat.discord ?? {}
  if (!token) {
    if (!isOptional) console.error(texts.noToken)
    return isOptional
  }

  const { inviteLink, joinedServers } = await import('../../chat/discord/permissions.ts')
  let joinedIds: string[]
  try {
    console.log(await inviteLink({ token, apiUrl }))
    joinedIds = await joinedServers({ token, apiUrl })
  } catch (error) {
    console.error(interpolate(texts.refused, { why: (error as Error).message }))
    return false
  }

  console.error(texts.discordNext)

  // `guilds` lists the configured Discord servers. Only register the commands in those that the bot has joined.
  const absentIds = guilds.filter((id) => !joinedIds.includes(id))
  if (absentIds.length > 0) console.error(interpolate(texts.absent, { places: absentIds.join(', ') }))

  const presentIds = guilds.filter((id) => joinedIds.includes(id))
  // Stop if the bot has joined none of them, because an empty list would register the commands in every server.
  if (guilds.length > 0 && presentIds.length === 0) return true

  const { getShortPicker } = await import('../../chat/discord/layout.ts')
  return registerCommands(texts, {
    token,
    guilds: presentIds,
    apiUrl,
    clusters: clusters.map(({ name }) => name),
    shortPicker: getShortPicker({ chat, classroom }),
  })
}

type RegistrationOptions = Omit<
  Parameters<typeof import('../../chat/discord/discord.ts').registerDiscord>[0],
  'catalogue' | 'log'
>

/** Registers the slash commands and prints the result. Returns `false` if any registration failed. */
async function registerCommands(texts: Texts, options: RegistrationOptions): Promise<boolean> {
  const { registerDiscord: register } = await import('../../chat/discord/discord.ts')
  const { loadCatalogue } = await import('../runtime.ts')

  // `everywhere` stands for the global commands, which aren't tied to one server.
  const describeServer = (id = 'everywhere') => (id === 'everywhere' ? texts.everywhere : id)
  const log = {
    info: () => {},
    error: ({ server, error = '' }: { server?: string; error?: string }) =>
      console.error(interpolate(texts.failed, { place: describeServer(server), why: error })),
  }

  const { changed, failed } = await register({ ...options, catalogue: await loadCatalogue(), log })
  if (changed.length > 0)
    console.error(interpolate(texts.registered, { places: changed.map(describeServer).join(', ') }))
  else if (failed.length === 0) console.error(texts.unchanged)
  return failed.length === 0
}
