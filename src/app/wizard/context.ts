/**
 * The flags, context types and small helpers that the steps of the `quorum setup` wizard share. `quorum check` reuses
 * the parts about logging in to Proxmox.
 */
import type { Language } from '../../core/language.ts'
import { summarizeError } from '../../features/doctor/say.ts'
import { CliError } from '../cli-error.ts'
import type { Dialog } from './dialog.ts'
import type { Installation } from './installation.ts'
import type { TextName, WizardTranslate } from './texts.ts'

export const platforms = ['slack', 'discord', 'web'] as const
export type Platform = (typeof platforms)[number]

/** The values that the wizard offers for `approvals.solo`, which says how a sole admin confirms without an approver. */
export const soloChoices = ['5m', 'name'] as const
export type Solo = (typeof soloChoices)[number]

/** The flags shared by `quorum setup` and `quorum check`. See `src/app/cli/access-options.ts` for their meaning. */
export interface AccessFlags {
  language: Language
  yes?: boolean
  fingerprint?: string[]
  ca?: string
  user?: string
  password?: string
  tfa?: string
  tokenId?: string
  tokenSecret?: string
}

/** The flags of `quorum setup`. See `src/app/cli/setup.ts` for their meaning. */
export interface SetupFlags extends AccessFlags {
  node?: string[]
  cluster?: string
  screens?: boolean
  chat?: Platform
  slackBotToken?: string
  slackAppToken?: string
  slackApiUrl?: string
  discordToken?: string
  discordServer?: string
  discordApiUrl?: string
  admin?: string
  colleague?: string[]
  channel?: string
  solo?: Solo
}

/** The context for the steps that connect to a node and log in. These steps don't read any configuration files. */
export interface AccessContext {
  flags: AccessFlags
  dialog: Dialog
  translate: WizardTranslate
}

/** The context that every step of `quorum setup` receives. */
export interface SetupContext extends AccessContext {
  flags: SetupFlags
  installation: Installation
}

/**
 * Returns a `catch` handler that rethrows a failed request as a `CliError` with the given text. The service's own
 * reason is inserted as `{why}`.
 */
export const refuseWith =
  (translate: WizardTranslate, text: TextName<'why'>) =>
  (error: unknown): never => {
    throw new CliError(translate(text, { why: summarizeError(error) }))
  }

/**
 * Returns a pasted token without the whitespace and quotes around it.
 *
 * @throws CliError if it is empty or has characters that aren't valid in a request's token
 */
export function readToken(pasted: string, translate: WizardTranslate): string {
  const token = pasted.trim().replace(/^(['"])(.*)\1$/, '$2')
  if (!/^[\w.~+/=-]+$/.test(token)) throw new CliError(translate('tokenMalformed'))
  return token
}

/** Returns the first name in the series `read`, `read-2`, `read-3`, … that isn't taken, ignoring case. */
export function findFreeName(wanted: string, takenNames: readonly string[]): string {
  const taken = new Set(takenNames.map((name) => name.toLowerCase()))
  let name = wanted
  for (let number = 2; taken.has(name.toLowerCase()); number++) name = `${wanted}-${number}`
  return name
}
