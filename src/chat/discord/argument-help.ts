import type { z } from 'zod'
import { describeArg } from '../../core/args.ts'
import type { Catalogue, Entry } from '../../core/catalogue.ts'
import { type Choice, choices } from '../../core/complete.ts'
import { form } from '../../core/form.ts'
import type { Language } from '../../core/language.ts'
import type { FormField, Target } from '../../core/message.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { limitToPools, rightsFor } from '../../core/rights.ts'
import { type Access, holds, type Identity } from '../../core/roles.ts'
import type { Jobs } from '../../core/services.ts'

interface Options {
  catalogue: Catalogue
  access: Pick<Access, 'roleOf' | 'poolsOf'>
  clusters: readonly string[]
  clusterOf(target: Target): string | undefined
  /** The channels that take commands; undefined: all. */
  taken(): readonly Target[] | undefined
  /** Lists may be a few seconds old. */
  proxmox(cluster: string): ProxmoxPort | undefined
  languageOf(identity: Identity, locales: readonly string[]): Promise<Language>
  jobs: Pick<Jobs, 'list'>
}

interface Allowed {
  entry: Entry
  cluster: string | undefined
  /** The pools to which the asker's role is limited. */
  pools?: string[] | undefined
}

interface Question {
  identity: Identity
  target: Target
  path: string
  /** The options that are filled in. */
  values: Readonly<Record<string, string>>
  locales: readonly string[]
}

/** Helps people to fill in the options of a command, with names from the cluster. */
export interface ArgumentHelp {
  /** The values of `argument` that contain what is typed so far; none for people who may not run the command there. */
  complete(ask: Question & { argument: string; typed: string; most: number }): Promise<Choice[]>
  /** The fields of a form for the other arguments. Undefined if the command would be refused: its answer says why. */
  missingFields(ask: Question): Promise<FormField[] | undefined>
}

export function argumentHelp(ports: Options): ArgumentHelp {
  async function allowed({ identity, target, path, values }: Question): Promise<Allowed | undefined> {
    const entry = ports.catalogue.get(path)
    const taken = ports.taken()
    if (!entry || (taken && !taken.includes(target))) return undefined
    const only = ports.clusters.length === 1 ? ports.clusters[0] : undefined
    const cluster = values.cluster ?? ports.clusterOf(target) ?? only
    if (cluster !== undefined && !ports.clusters.includes(cluster)) return undefined
    const { role, pools } = await rightsFor(ports.access, entry.command, identity, { cluster, channel: target })
    return holds(role, entry.command.role) ? { entry, cluster, pools } : undefined
  }

  function proxmoxOf({ entry, cluster, pools }: Allowed): ProxmoxPort | undefined {
    if (cluster === undefined || entry.command.cluster === false) return undefined
    const proxmox = ports.proxmox(cluster)
    return proxmox && limitToPools(proxmox, pools)
  }

  async function valuesOf(allowed: Allowed, argument: string): Promise<Choice[]> {
    const { entry, cluster, pools } = allowed
    const schema = entry.command.args.shape[argument] as z.ZodType | undefined
    if (!schema) return []
    const facts = describeArg(schema)
    if (facts.kind === 'command') return ports.catalogue.entries.map(({ path }) => ({ value: path, label: path }))
    if (facts.kind !== 'job') return choices(facts, proxmoxOf(allowed))
    if (pools !== undefined) return []
    const jobs = await ports.jobs.list({ ...(cluster === undefined ? {} : { cluster }), most: 50 })
    return jobs.map(({ id, title }) => ({ value: id, label: `${id} ${title}` }))
  }

  async function allowedClusters(ask: Question): Promise<Choice[]> {
    const found = await Promise.all(ports.clusters.map((cluster) => allowed({ ...ask, values: { cluster } })))
    return ports.clusters.filter((_, i) => found[i]).map((value) => ({ value, label: value }))
  }

  async function allowedValues(ask: Question, argument: string): Promise<Choice[]> {
    if (argument === 'cluster') return allowedClusters(ask)
    const found = await allowed(ask)
    return found ? valuesOf(found, argument) : []
  }

  return {
    async complete(ask) {
      const start = ask.typed.trim().toLowerCase()
      const all = await allowedValues(ask, ask.argument)
      return all.filter(({ value, label }) => `${value} ${label}`.toLowerCase().includes(start)).slice(0, ask.most)
    },
    async missingFields(ask) {
      const found = await allowed(ask)
      if (!found || (found.cluster === undefined && found.entry.command.cluster !== false)) return undefined
      const language = await ports.languageOf(ask.identity, ask.locales)
      const fields = await form(found.entry.command, { ...ask.values }, language, proxmoxOf(found))
      return fields.filter(({ name }) => !(name in ask.values))
    },
  }
}
