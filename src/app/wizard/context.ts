import type { Language } from '../../core/language.ts'
import { summarizeError } from '../../features/doctor/say.ts'
import { CliError } from '../cli-error.ts'
import type { Dialog } from './dialog.ts'
import type { Installation } from './installation.ts'
import type { TextName, WizardTranslate } from './texts.ts'

export const platforms = ['slack', 'discord', 'web'] as const
export type Platform = (typeof platforms)[number]

/** The values of `approvals.solo` that the setup offers. */
export const soloChoices = ['5m', 'name'] as const
export type Solo = (typeof soloChoices)[number]

/** The flags that `quorum setup` and `quorum check` share, which src/app/cli/access-options.ts describes. */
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

/** The flags of `quorum setup`, which src/app/cli/setup.ts describes. */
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

/** What the steps work with that reach a node and log in. They read no file of an installation. */
export interface AccessContext {
  flags: AccessFlags
  dialog: Dialog
  translate: WizardTranslate
}

/** What each step of the setup works with. */
export interface SetupContext extends AccessContext {
  flags: SetupFlags
  installation: Installation
}

/** For `catch`: turns the failure of a request into a text, whose `{why}` is the service's own reason. */
export const refuseWith =
  (translate: WizardTranslate, text: TextName<'why'>) =>
  (error: unknown): never => {
    throw new CliError(translate(text, { why: summarizeError(error) }))
  }

/** A pasted token without the spaces and quotes around it. @throws CliError if no request could carry it */
export function readToken(pasted: string, translate: WizardTranslate): string {
  const token = pasted.trim().replace(/^(['"])(.*)\1$/, '$2')
  if (!/^[\w.~+/=-]+$/.test(token)) throw new CliError(translate('tokenMalformed'))
  return token
}

/** Finds the first free name of a series such as `read`, `read-2`, `read-3`. */
export function findFreeName(wanted: string, takenNames: readonly string[]): string {
  const taken = new Set(takenNames.map((name) => name.toLowerCase()))
  let name = wanted
  for (let number = 2; taken.has(name.toLowerCase()); number++) name = `${wanted}-${number}`
  return name
}
