/**
 * Which kind of process may read which secret of quorum.yaml.
 *
 * The bot takes input from everybody in the chat, so it does not get the token for acting or root's password, unless
 * one token serves for both reading and acting. The same table also marks the values that an error message must never
 * quote.
 */
import type { Path } from './faults.ts'

/**
 * Which process is asking. `root-worker` is `quorum worker --root`; `tool` is any short command (`doctor`,
 * `register`, `audit verify`, `secret set`, `web-login`).
 */
export type ProcessRole = 'bot' | 'worker' | 'root-worker' | 'lab' | 'tool'

/** `needs`: the secret must be set. `may`: it is used if it is set. */
export type SecretUse = 'needs' | 'may'

/**
 * Which kind of process uses which secret. For all others it is not read and not in their `Config`. `*` is any index or key.
 *
 * The bot has the token `read`, workers also `act`, and only the root worker root's password. Only the bot has the tokens of
 * the chats. The lab has no secret of real clusters or of alerts.
 */
const usesByPlace: Readonly<Record<string, Partial<Record<ProcessRole, SecretUse>>>> = {
  'clusters.*.token': { bot: 'needs', worker: 'needs', 'root-worker': 'needs', tool: 'may' },
  'clusters.*.tokens.read': { bot: 'needs', worker: 'needs', 'root-worker': 'needs', tool: 'may' },
  'clusters.*.tokens.act': { worker: 'needs', 'root-worker': 'needs', tool: 'may' },
  'clusters.*.tokens.access': { worker: 'needs', 'root-worker': 'needs' },
  'clusters.*.root.password': { 'root-worker': 'needs' },
  'hosts.*.password': { 'root-worker': 'needs' },
  'hosts.*.install.passwordHash': { bot: 'needs' },
  'chat.slack.botToken': { bot: 'needs', lab: 'may', tool: 'may' },
  'chat.slack.appToken': { bot: 'needs', lab: 'may', tool: 'may' },
  'chat.slack.signingSecret': { bot: 'needs', lab: 'may', tool: 'may' },
  'chat.discord.token': { bot: 'needs', lab: 'may', tool: 'may' },
  'http.hooks.proxmox.secret': { bot: 'needs' },
  'oncall.pager.key': { worker: 'needs', 'root-worker': 'needs' },
  'oncall.pager.hookSecret': { bot: 'needs' },
  'oncall.pushover.token': { worker: 'needs', 'root-worker': 'needs' },
  'people.*.ntfy.url': { worker: 'needs', 'root-worker': 'needs' },
  'people.*.ntfy.token': { worker: 'needs', 'root-worker': 'needs' },
  'people.*.pushover.user': { worker: 'needs', 'root-worker': 'needs' },
  'heartbeat.url': { worker: 'needs', 'root-worker': 'needs' },
  'power.*.redfish.password': { worker: 'needs', 'root-worker': 'needs' },
  'power.*.webhook': { worker: 'needs', 'root-worker': 'needs' },
}

const places = Object.keys(usesByPlace).map((name) => ({ name, parts: name.split('.') }))

const isAtOrBelow = (parts: readonly string[], path: Path): boolean =>
  path.length >= parts.length && parts.every((part, i) => part === '*' || part === String(path[i]))

/** The place in the table that `path` is or lies below. Nothing there may be printed. */
export const secretPlace = (path: Path): string | undefined =>
  places.find(({ parts }) => isAtOrBelow(parts, path))?.name

/** How `role` uses the value at `path`; `open` if that is no secret. */
export function findSecretUse(role: ProcessRole, path: Path): SecretUse | 'never' | 'open' {
  const place = places.find(({ parts }) => parts.length === path.length && isAtOrBelow(parts, path))
  return place ? (usesByPlace[place.name]?.[role] ?? 'never') : 'open'
}

/** Whether `role` reads the value at `path`, which may be a part of a secret, such as the `secret` of a token. */
export function mayRead(role: ProcessRole, path: Path): boolean {
  const place = secretPlace(path)
  return place === undefined || usesByPlace[place]?.[role] !== undefined
}
