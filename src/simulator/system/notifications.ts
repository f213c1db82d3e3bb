/**
 * Simulates Proxmox's notifications to webhooks, which exist since version 8.3.
 *
 * A matcher selects notifications by severity and fields, and lists the targets that receive them. A webhook target is
 * an HTTP request whose headers and body are templates. We only simulate the two events that HA sends when it fences a
 * failed node: that fencing has begun, and that it has succeeded. The request is really sent, but only to Quorum's own
 * webhook on this machine.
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
  /** A Unix timestamp in seconds. */
  timestamp: number
}

/** The target that every installation has. Its emails aren't simulated. */
export const builtinTarget = 'mail-to-root'

/** Subscribes to the simulator's fencing events, and sends a notification for each to the matching webhooks. */
export function notifyOfFencing(sim: SimCluster): void {
  sim.listeners.add((event) => {
    if (event.kind === 'fencing' && isRunning(event.node)) void notify(sim, event)
  })
}

async function notify(sim: SimCluster, event: SimEvent & { kind: 'fencing' }): Promise<void> {
  const { notifications } = getVisibleConfig(event.node)
  const notification = fencingNotification(event, Math.floor(sim.clock.now()))
  const matchingMatchers = [...notifications.matchers.values()].filter((matcher) => matches(matcher, notification))
  const targetNames = new Set(matchingMatchers.flatMap(({ targets }) => targets))

  for (const name of targetNames) {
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

/**
 * Returns whether the matcher selects the notification. Without any conditions it selects everything, unless inverted.
 */
export function matches({ disable, mode, invert, severities, fields }: Matcher, notification: Notification): boolean {
  if (disable) return false

  const results = fields.map((rule) => matchesField(rule, notification))
  if (severities.length > 0) results.push(severities.includes(notification.severity))

  const isMatch = results.length === 0 || (mode === 'all' ? results.every(Boolean) : results.some(Boolean))
  return isMatch !== invert
}

function matchesField(rule: string, { fields }: Notification): boolean {
  // A rule looks like `exact:type=fencing,replication` or `regex:hostname=^pve`.
  const [, operator, field = '', pattern = ''] = /^(exact|regex):([^=]+)=(.*)$/s.exec(rule) ?? []
  const value = fields[field]
  if (value === undefined) return false
  return operator === 'exact' ? pattern.split(',').includes(value) : new RegExp(pattern).test(value)
}

const TIMEOUT_MS = 10_000

/**
 * Sends a notification to a webhook. Returns an error message, or `undefined` on success.
 *
 * Only Quorum's own webhook on this machine is allowed, so that the simulator can't be used to send requests to other
 * servers.
 */
export async function send(target: WebhookTarget, notification: Notification): Promise<string | undefined> {
  const url = URL.canParse(target.url) ? new URL(target.url) : undefined
  if (!url || !isLoopback(url.hostname) || !/^\/hooks\/proxmox(\/|$)/.test(url.pathname)) return 'no route to host'

  const fill = (text: string) => fillTemplate(text, { ...notification, secrets: target.secrets })
  const headers = Object.entries(target.headers).map(([name, value]): [string, string] => [name, fill(value)])

  try {
    const response = await fetch(url, {
      method: target.method.toUpperCase(),
      headers,
      body: target.method === 'get' ? null : fill(target.body),
      redirect: 'manual',
      signal: AbortSignal.timeout(TIMEOUT_MS),
    })
    return response.ok ? undefined : `HTTP status ${response.status}`
  } catch (error) {
    return (error as Error).message
  }
}

const isLoopback = (host: string) =>
  host === 'localhost' || host === '[::1]' || (isIP(host) === 4 && host.startsWith('127.'))

/** Fills in placeholders such as `{{ secrets.token }}`, optionally with a helper, as in `{{ escape message }}`. */
function fillTemplate(template: string, values: object): string {
  return template.replaceAll(
    /\{\{\s*(?:(escape|url-encode|json)\s+)?([\w.-]+)\s*\}\}/g,
    (_, helper: string, path: string) => {
      const value = path
        .split('.')
        .reduce<unknown>((parent, key) => (parent as Record<string, unknown> | undefined)?.[key], values)
      if (helper === 'json') return JSON.stringify(value ?? null)
      const text = value === undefined ? '' : String(value)
      // `escape` makes the text safe inside a JSON string, without adding the quotes.
      if (helper === 'escape') return JSON.stringify(text).slice(1, -1)
      return helper === 'url-encode' ? encodeURIComponent(text) : text
    },
  )
}
