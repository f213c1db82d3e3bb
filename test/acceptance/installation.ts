/**
 * Starts a Quorum for one run, with a Redis, a data folder and a web chat of its own, and signs in two admins. The chat needs a
 * sign-in and the secrets stay in the environment, because this Quorum has a real cluster's token.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { Secret } from '../../src/core/secret.ts'
import { childEnv } from '../fixtures/child-env.ts'
import { findFreePort } from '../fixtures/free-port.ts'
import { type ApiAnswer, addAnswer, type CallShapes } from './call-shapes.ts'
import { runQuorum, type Shell, startQuorumProcess } from './packed.ts'
import type { Plan } from './plan.ts'

/** Each types in a channel of that name, so every answer there is to that person. */
const admins = [
  { name: 'first', language: 'en' },
  { name: 'second', language: 'es' },
]

export async function startInstallation(cli: string, cwd: string, plan: Plan, shapes: CallShapes) {
  const shell: Shell = { cli, cwd, variables: plan.site.isOnLoopback ? { ...childEnv } : {} }

  function moveSecretToVariable(this: Record<string, unknown>, key: string, value: unknown): unknown {
    // `value` has been through `toJSON`, which masks a secret.
    const original = this[key]
    if (!(original instanceof Secret)) return value

    const name = `SECRET_${Object.keys(shell.variables).length}`
    shell.variables[name] = original.reveal()
    return `\${${name}}`
  }
  writeFileSync(
    join(cwd, 'quorum.yaml'),
    JSON.stringify(describeSettings(plan, await findFreePort()), moveSecretToVariable, 2),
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

function describeSettings({ site, drillNode }: Plan, webPort: number): object {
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

async function signIn(shell: Shell, name: string): Promise<Session> {
  const { origin, searchParams } = new URL(await runQuorum(shell, ['web-login', name]))
  const reply = await fetch(`${origin}/sign-in`, { method: 'POST', body: searchParams, redirect: 'manual' })
  return { name, url: origin, cookie: reply.headers.get('set-cookie')?.split(';')[0] ?? '' }
}
