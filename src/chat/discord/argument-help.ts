import type { Choice } from '../../core/cards/choices.ts'
import type { Language } from '../../core/language.ts'
import type { FormField, Target } from '../../core/message.ts'
import type { ProxmoxPort } from '../../core/ports.ts'
import { type Identity, isRoleAtLeast } from '../../core/roles.ts'
import { describeArg, findArg } from '../../core/values/args.ts'
import { type Addressing, chooseCluster, takesCommands } from '../../orders/choose-cluster.ts'
import { buildFormFields } from '../../orders/form.ts'
import { limitToPools, rightsFor } from '../../orders/rights.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { completeTime, completeValue, type OwnLists } from '../../syntax/completion-values.ts'

interface Options extends Addressing, OwnLists {
  catalogue: Catalogue
  /** Lists may be a few seconds old. */
  proxmox(cluster: string): ProxmoxPort | undefined
  languageOf(identity: Identity, locales: readonly string[]): Promise<Language>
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

interface Typing {
  argument: string
  typed: string
}

/** Helps people to fill in the options of a command, with names from the cluster. */
export interface ArgumentHelp {
  /** The values of `argument` that contain what is typed so far; none for people who may not run the command there. */
  complete(question: Question & Typing & { limit: number }): Promise<Choice[]>
  /** The fields of a form for the other arguments. A command that would be refused has no form: its answer says why. */
  missingFields(question: Question): Promise<FormField[] | undefined>
}

const filterNames = (typed: string, names: readonly string[]): Choice[] =>
  names
    .filter((name) => name.toLowerCase().includes(typed.trim().toLowerCase()))
    .map((value) => ({ value, label: value }))

export function argumentHelp(ports: Options): ArgumentHelp {
  /** Finds the command and its cluster, if the asker may run it there. */
  async function checkAllowed({ identity, target, path, values }: Question): Promise<Allowed | undefined> {
    const entry = ports.catalogue.get(path)
    if (!entry || !takesCommands({ identity, target }, ports)) return undefined
    if (values.cluster !== undefined && !ports.clusterNames.includes(values.cluster)) return undefined

    const cluster = await chooseCluster(values.cluster, { identity, target }, ports)
    const { role, pools } = await rightsFor(ports.access, entry.command, identity, { cluster, channel: target })
    return isRoleAtLeast(role, entry.command.role) ? { entry, cluster, pools } : undefined
  }

  function findVisibleCluster({ entry, cluster, pools }: Allowed): ProxmoxPort | undefined {
    if (cluster === undefined || entry.command.cluster === false) return undefined
    const proxmox = ports.proxmox(cluster)
    return proxmox && limitToPools(proxmox, pools)
  }

  /** A line without a cluster lists the jobs and incidents of all, so those of the asker's clusters are picked. */
  function limitLists(clusters: readonly string[]): OwnLists {
    const isVisible = ({ cluster }: { cluster: string }): boolean => clusters.includes(cluster)
    return {
      hosts: ports.hosts,
      jobs: { list: async (filter) => (await ports.jobs.list(filter)).filter(isVisible) },
      incidents: { list: async (filter) => (await ports.incidents.list(filter)).filter(isVisible) },
    }
  }

  async function listValues(allowed: Allowed, question: Question & Typing): Promise<Choice[]> {
    const { argument, typed } = question
    const { entry, cluster, pools } = allowed

    if (argument === 'at' && takesAt(entry.command)) {
      return completeTime(typed, await ports.languageOf(question.identity, question.locales))
    }

    const schema = findArg(entry.command.args, argument)
    if (schema && describeArg(schema).kind === 'command') {
      const paths = ports.catalogue.entries.map(({ path }) => path)
      return filterNames(typed, paths)
    }

    const lists = pools === undefined ? limitLists(await listAllowedClusters(question)) : undefined
    return completeValue(entry, argument, typed, { proxmox: findVisibleCluster(allowed), cluster, lists })
  }

  async function listAllowedClusters(question: Question): Promise<string[]> {
    const found = await Promise.all(
      ports.clusterNames.map((cluster) => checkAllowed({ ...question, values: { cluster } })),
    )
    return ports.clusterNames.filter((_, i) => found[i])
  }

  async function listAllowedValues(question: Question & Typing): Promise<Choice[]> {
    if (question.argument === 'cluster') return filterNames(question.typed, await listAllowedClusters(question))

    const found = await checkAllowed(question)
    return found ? listValues(found, question) : []
  }

  return {
    complete: async (question) => (await listAllowedValues(question)).slice(0, question.limit),
    async missingFields(question) {
      const found = await checkAllowed(question)
      if (!found) return undefined

      const lacksCluster = found.cluster === undefined && found.entry.command.cluster !== false
      if (lacksCluster) return undefined

      const language = await ports.languageOf(question.identity, question.locales)
      const fields = await buildFormFields(
        found.entry.command,
        { ...question.values },
        language,
        findVisibleCluster(found),
      )
      return fields.filter(({ name }) => !(name in question.values))
    },
  }
}
