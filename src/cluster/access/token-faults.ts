/**
 * Explains what is affected when one of Quorum's API tokens doesn't work and how to fix it, and finds its expiry date.
 *
 * Proxmox returns the same 401 whether the token has expired, has been deleted, or belongs to a disabled or expired
 * user. So the repair instructions cover each case.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { shellLine } from '../../core/shell.ts'
import type { ProxmoxUser } from '../../proxmox/port.ts'

export interface TokenFault {
  kind: 'read' | 'act'
  /** The token ID, such as `user@realm!name`. */
  token: string
  /** Set if Proxmox accepts the token but it is missing privileges. `grantLines` are the commands that grant them. */
  lacks?: { privileges: string[]; grantLines: string[] }
}

const en = {
  refused: 'Proxmox refuses the token {token}.',
  lacks: 'The token {token} lacks {privileges}.',
  refusedStops: {
    read: 'Quorum cannot see failures or answer about the cluster.',
    act: 'Quorum can change nothing, and cannot shut the cluster down in a power cut.',
  },
  lacksStops: {
    read: 'Quorum can miss failures.',
    act: 'Changes that need this fail, and so can the shutdown in a power cut.',
  },
  inStatusTitle: 'the token "{kind}" does not work',
  grant: 'On a node: {lines}',
  repair:
    'On a node, if the token has expired: `{extend}`\nIf its user is disabled or has expired: `{enable}`\nIf it was deleted, run `quorum setup` and restart Quorum.',
  noShutdown: 'Do not count on Quorum until its token works again: shut the cluster down by hand.',
} as const

export const tokenTexts = defineTexts({
  en,
  es: {
    refused: 'Proxmox rechaza el token {token}.',
    lacks: 'Al token {token} le falta {privileges}.',
    refusedStops: {
      read: 'Quorum no puede ver fallas ni responder sobre el clúster.',
      act: 'Quorum no puede cambiar nada, ni apagar el clúster en un corte de energía.',
    },
    lacksStops: {
      read: 'Quorum puede pasar por alto fallas.',
      act: 'Los cambios que lo necesitan fallan, y también puede fallar el apagado en un corte de energía.',
    },
    inStatusTitle: 'el token «{kind}» no funciona',
    grant: 'En un nodo: {lines}',
    repair:
      'En un nodo, si el token venció: `{extend}`\nSi su usuario está desactivado o venció: `{enable}`\nSi se borró, ejecuta `quorum setup` y reinicia Quorum.',
    noShutdown: 'No cuentes con Quorum hasta que su token vuelva a funcionar: apaga el clúster a mano.',
  },
})

/** Describes the problem, its consequences, and the commands that fix it. */
export function describeTokenFault({ kind, token, lacks }: TokenFault, language: Language): string {
  const texts = tokenTexts[language]
  if (!lacks)
    return `${interpolate(texts.refused, { token })} ${texts.refusedStops[kind]}\n${describeTokenRepair(token, language)}`

  const problem = interpolate(texts.lacks, { token, privileges: lacks.privileges.join(', ') })
  const lines = lacks.grantLines.map((line) => `\`${line}\``).join('\n')
  return `${problem} ${texts.lacksStops[kind]}\n${interpolate(texts.grant, { lines })}`
}

export function describeTokenRepair(token: string, language: Language): string {
  return interpolate(tokenTexts[language].repair, { extend: extendTokenLine(token), enable: enableUserLine(token) })
}

export function extendTokenLine(token: string): string {
  const [user = '', name = ''] = token.split('!')
  return shellLine`pveum user token modify ${user} ${name} --expire 0`
}

const enableUserLine = (token: string): string =>
  shellLine`pveum user modify ${token.split('!')[0]!} --enable 1 --expire 0`

/** How long before a token expires we start to warn. Certificates use the same period. */
export const warnBeforeExpirySeconds = 21 * 86_400

/** When a token expires. `line` is the shell command that removes the expiry dates. */
export type TokenExpiry = { atSeconds: number; line: string } | 'never' | 'unknown'

/**
 * Returns when a token expires, which is the earlier of its own expiry date and its user's.
 *
 * The result is `unknown` if `users` doesn't include the token. Proxmox only lists a token's own user if the token has
 * `Sys.Audit` on `/access/groups`, which PVEAuditor on `/` includes.
 */
export function findTokenExpiry(token: string, users: readonly ProxmoxUser[]): TokenExpiry {
  const [userId, name = ''] = token.split('!')
  const user = users.find(({ id }) => id === userId)
  if (!user?.tokens.includes(name)) return 'unknown'

  const dates = [
    { atSeconds: user.expirySecondsByToken[name] ?? 0, line: extendTokenLine(token) },
    { atSeconds: user.expirySeconds, line: enableUserLine(token) },
    // Proxmox uses 0 for "never expires".
  ].filter(({ atSeconds }) => atSeconds > 0)
  if (dates.length === 0) return 'never'
  return {
    atSeconds: Math.min(...dates.map(({ atSeconds }) => atSeconds)),
    line: dates.map(({ line }) => line).join(' && '),
  }
}
