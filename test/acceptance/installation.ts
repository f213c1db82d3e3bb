/**
 * Starts a separate Quorum for one run of the acceptance test, with its own Redis, data folder and web chat, and two
 * admin users.
 *
 * This Quorum has a token for a real cluster. That is why the web chat requires a sign-in, and why secrets are passed
 * in environment variables instead of being written to quorum.yaml.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Secret } from '../../src/core/secret.ts'
import { childEnv } from '../fixtures/child-env.ts'
import { findFreePort } from '../fixtures/free-port.ts'
import { type ApiAnswer, addAnswer, type CallShapes } from './call-shapes.ts'
import { runQuorum, type Shell, startQuorumProcess } from './packed.ts'
import type { Plan } from './plan.ts'

/** The test's users. Each has a channel with the same name, so every reply in that channel is meant for that user. */
const admins = [
  { name: 'first', language: 'en' },
  { name: 'second', language: 'es' },
]

/** Writes a quorum.yaml into `cwd` and runs `quorum start`. Proxmox's responses are recorded in `shapes`. */
export async function startInstallation(cli: string, cwd: string, plan: Plan, shapes: CallShapes) {
  const shell: Shell = { cli, cwd, variables: plan.site.isOnLoopback ? { ...childEnv } : {} }

  /** A `JSON.stringify` replacer that moves each secret to a variable and leaves a reference like `${SECRET_1}`. */
  function moveSecretToVariable(this: Record<string, unknown>, key: string, value: unknown): unknown {
    // Read the original from the parent object, because `toJSON` has already masked the secret in `value`.
    const original = this[key]
    if (!(original instanceof Secret)) return value

    const name = `SECRET_${Object.keys(shell.variables).length}`
    shell.variables[name] = original.reveal()
    return `\${${name}}`
  }
  writeFileSync(
    join(cwd, 'quorum.yaml'),
    JSON.stringify(buildSettings(plan, await findFreePort()), moveSecretToVariable, 2),
  )

  const onAnswer = (answer: unknown) => addAnswer(shapes, answer as ApiAnswer)
  const { stop, readLog } = await startQuorumProcess(shell, ['start'], /Quorum is ready/, onAnswer)
  return {
    stop,
    readLog,
    signIn: (name: 'first' | 'second') => signIn(shell, name),
    enterSecret: (handle: string, secret: string) => runQuorum(shell, ['secret', 'set', handle], secret),
  }
}

function buildSettings({ site, drillNode }: Plan, webPort: number): object {
  const { endpoints, tls, tokens, runsQuorumOn } = site
  const anyPort = { listen: '127.0.0.1:0' }
  return {
    clusters: [{ name: 'main', endpoints, tls, tokens, runsQuorumOn }],
    chat: { web: { listen: `127.0.0.1:${webPort}`, signIn: 'link' } },
    http: { ...anyPort, monitoring: anyPort },
    channels: admins.map(({ name, language }) => ({ post: [`web:${name}`], language })),
    people: admins.map((admin) => ({ ...admin, ids: [`web:${admin.name}`] })),
    roles: [{ role: 'admin', who: admins.map(({ name }) => name) }],
    power: drillNode ? { [drillNode]: site.findPowerDevice(drillNode) } : {},
  }
}

export interface Session {
  name: string
  url: string
  cookie: string
}

/** Gets a sign-in link from `quorum web-login` and exchanges it for a session cookie. */
async function signIn(shell: Shell, name: string): Promise<Session> {
  const { origin, searchParams } = new URL(await runQuorum(shell, ['web-login', name]))
  const reply = await fetch(`${origin}/sign-in`, { method: 'POST', body: searchParams, redirect: 'manual' })
  return { name, url: origin, cookie: reply.headers.get('set-cookie')?.split(';')[0] ?? '' }
}
