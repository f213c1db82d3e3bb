/**
 * What it means that one of Quorum's own API tokens does not work, and how to repair it.
 *
 * Proxmox gives the same 401 for a token that has expired or was deleted, and for one whose user is disabled or has
 * expired. So the repair has a line for each.
 */
import { defineTexts, interpolate, type Language } from '../../core/language.ts'
import { shellLine } from '../../core/shell.ts'
import type { ProxmoxUser } from '../../proxmox/port.ts'

export interface TokenFault {
  kind: 'read' | 'act'
  /** Such as `user@realm!name`. */
  token: string
  /** Set if Proxmox accepts the token. `grantLines` give it these privileges. */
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

/** What is wrong, what that stops, and the lines that repair it. */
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

/** As for certificates. */
export const warnBeforeExpirySeconds = 21 * 86_400

/** `line` removes the dates. */
export type TokenExpiry = { atSeconds: number; line: string } | 'never' | 'unknown'

/**
 * A token ends at its own date or at that of its user, whichever is first. Proxmox lists even a token's own user only if the token
 * has `Sys.Audit` on `/access/groups`, which the role PVEAuditor on `/` includes.
 */
export function findTokenExpiry(token: string, users: readonly ProxmoxUser[]): TokenExpiry {
  const [userId, name = ''] = token.split('!')
  const user = users.find(({ id }) => id === userId)
  if (!user?.tokens.includes(name)) return 'unknown'

  const dates = [
    { atSeconds: user.expirySecondsByToken[name] ?? 0, line: extendTokenLine(token) },
    { atSeconds: user.expirySeconds, line: enableUserLine(token) },
  ].filter(({ atSeconds }) => atSeconds > 0)
  if (dates.length === 0) return 'never'
  return {
    atSeconds: Math.min(...dates.map(({ atSeconds }) => atSeconds)),
    line: dates.map(({ line }) => line).join(' && '),
  }
}
