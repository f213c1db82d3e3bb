/**
 * Notifications of Proxmox (since 8.3): matchers and webhook targets.
 *
 * A matcher selects notifications by severity and fields, and names the targets that get them. A webhook target is an
 * HTTP request whose headers and body are templates. The only events simulated are the two that high availability (HA)
 * sends when it fences a failed node: that it begins, and that it has succeeded. The request is really sent, but only
 * to Quorum's own hook on this machine.
 */

import { isIP } from 'node:net'
import { writeLog } from '../logs/journal.ts'
import { getVisibleConfig, isRunning, type SimCluster, type SimEvent } from '../model/model.ts'
import type { Matcher, WebhookTarget } from '../model/notifications.ts'

export interface Notification {
  title: string
  message: string
  severity: 'info' | 'notice' | 'warning' | 'error' | 'unknown'
  fields: Record<string, string>
  /** Seconds. */
  timestamp: number
}

/** Every installation has this target. Its mails are not simulated. */
export const builtinTarget = 'mail-to-root'

export function notifyOfFencing(sim: SimCluster): void {
  sim.listeners.add((event) => {
    if (event.kind === 'fencing' && isRunning(event.node)) void notify(sim, event)
  })
}

async function notify(sim: SimCluster, event: SimEvent & { kind: 'fencing' }): Promise<void> {
  const { notifications } = getVisibleConfig(event.node)
  const notification = fencingNotification(event, Math.floor(sim.clock.now()))
  const matching = [...notifications.matchers.values()].filter((matcher) => matches(matcher, notification))
  const names = new Set(matching.flatMap(({ targets }) => targets))

  for (const name of names) {
    const target = notifications.webhooks.get(name)
    if (!target || target.disable) continue
    const error = await send(target, notification)
    if (error === undefined) continue

    const text = `could not notify via target '${name}': ${error}`
    writeLog({ sim, node: event.node }, [{ program: 'pve-ha-crm', text }])
  }
}

const fencingNotification = (
  { fenced, acknowledged }: { fenced: string; acknowledged: boolean },
  timestamp: number,
) => ({
  title: acknowledged
    ? `SUCCEED: fencing: acknowledged - got agent lock for node '${fenced}'`
    : `FENCE: Try to fence node '${fenced}'`,
  message: `Node ${fenced}`,
  severity: 'error' as const,
  fields: { type: 'fencing', hostname: fenced },
  timestamp,
})

export function matches({ disable, mode, invert, severities, fields }: Matcher, notification: Notification): boolean {
  if (disable) return false

  const results = fields.map((rule) => matchesField(rule, notification))
  if (severities.length > 0) results.push(severities.includes(notification.severity))

  const isMatch = results.length === 0 || (mode === 'all' ? results.every(Boolean) : results.some(Boolean))
  return isMatch !== invert
}

function matchesField(rule: string, { fields }: Notification): boolean {
  const [, operator, field = '', pattern = ''] = /^(exact|regex):([^=]+)=(.*)$/s.exec(rule) ?? []
  const value = fields[field]
  if (value === undefined) return false
  return operator === 'exact' ? pattern.split(',').includes(value) : new RegExp(pattern).test(value)
}

const TIMEOUT_MS = 10_000

/**
 * Calls a target and returns the error, if there is one. Only Quorum's own hook on this machine can be called, so that
 * nobody can use the simulator to send requests to other servers.
 */
export async function send(target: WebhookTarget, notification: Notification): Promise<string | undefined> {
  const url = URL.canParse(target.url) ? new URL(target.url) : undefined
  if (!url || !isLoopback(url.hostname) || !/^\/hooks\/proxmox(\/|$)/.test(url.pathname)) return 'no route to host'

  const fill = (text: string) => fillTemplate(text, { ...notification, secrets: target.secrets })
  const headers = Object.entries(target.headers).map(([name, value]): [string, string] => [name, fill(value)])

  try {
    const answer = await fetch(url, {
      method: target.method.toUpperCase(),
      headers,
      body: target.method === 'get' ? null : fill(target.body),
      redirect: 'manual',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    return answer.ok ? undefined : `HTTP status ${answer.status}`
  } catch (error) {
    return (error as Error).message
  }
}

const isLoopback = (host: string) =>
  host === 'localhost' || host === '[::1]' || (isIP(host) === 4 && host.startsWith('127.'))

/** Replaces `{{ secrets.token }}`, `{{ escape message }}`. */
function fillTemplate(template: string, values: object): string {
  return template.replaceAll(
    /\{\{\s*(?:(escape|url-encode|json)\s+)?([\w.-]+)\s*\}\}/g,
    (_, helper: string, path: string) => {
      const value = path
        .split('.')
        .reduce<unknown>((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], values)
      if (helper === 'json') return JSON.stringify(value ?? null)
      const text = value === undefined ? '' : String(value)
      if (helper === 'escape') return JSON.stringify(text).slice(1, -1)
      return helper === 'url-encode' ? encodeURIComponent(text) : text
    },
  )
}
