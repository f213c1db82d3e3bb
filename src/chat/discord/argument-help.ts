/**
 * Provides autocomplete for Discord slash commands, and the form fields for arguments that are still missing.
 *
 * Discord requests suggestions while the user is typing, before any command is sent and so before Quorum's usual role
 * check. Suggestions reveal the names of guests, nodes and jobs, so they come from `openValueSources`, which checks the
 * role too. For example, a user whose role is limited to the pool `web` is only offered the guests in that pool.
 */
import type { Choice } from '../../core/cards/choices.ts'
import type { Language } from '../../core/language.ts'
import type { FormField, Target } from '../../core/message.ts'
import type { Identity } from '../../core/roles.ts'
import { describeArg, findArg } from '../../core/values/args.ts'
import { type Addressing, chooseCluster, takesCommands } from '../../orders/choose-cluster.ts'
import { buildFormFields } from '../../orders/form-fields.ts'
import { openValueSources, type ValueServices } from '../../orders/value-sources.ts'
import { takesAt } from '../../syntax/at-argument.ts'
import type { Catalogue, Entry } from '../../syntax/catalogue.ts'
import { completeTime, completeValue, type ValueSources } from '../../syntax/completion-values.ts'
import { titleAct } from '../../syntax/labels/act-titles.ts'

interface Options extends Addressing, ValueServices {
  access: ValueServices['access']
  catalogue: Catalogue
  languageOf(identity: Identity, locales: readonly string[]): Promise<Language>
}

interface AllowedCommand {
  entry: Entry
  sources: ValueSources
}

interface HelpRequest {
  identity: Identity
  target: Target
  path: string
  /** The options that the user has already filled in. */
  values: Readonly<Record<string, string>>
  locales: readonly string[]
}

interface TypedArgument {
  argument: string
  typed: string
}

/** Helps users fill in a command's options with names from the cluster. */
export interface ArgumentHelp {
  /** Suggests values for `argument` that match the text typed so far. Empty if the user may not run the command. */
  complete(request: HelpRequest & TypedArgument & { limit: number }): Promise<Choice[]>
  /**
   * Returns the form fields for the remaining arguments. Returns `undefined` if the command would be rejected anyway,
   * in which case the command's reply explains why.
   */
  missingFields(request: HelpRequest): Promise<{ title: string; fields: FormField[] } | undefined>
}

const filterNames = (typed: string, names: readonly string[]): Choice[] =>
  names
    .filter((name) => name.toLowerCase().includes(typed.trim().toLowerCase()))
    .map((value) => ({ value, label: value }))

export function argumentHelp(ports: Options): ArgumentHelp {
  /** Resolves the command and its cluster. Returns `undefined` if the user may not run the command there. */
  async function checkAllowed({ identity, target, path, values }: HelpRequest): Promise<AllowedCommand | undefined> {
    const entry = ports.catalogue.get(path)
    if (!entry || !takesCommands({ identity, target }, ports)) return undefined
    if (values.cluster !== undefined && !ports.clusterNames.includes(values.cluster)) return undefined

    const cluster = await chooseCluster(values.cluster, { identity, target }, ports)
    const sources = await openValueSources(entry.command, cluster, { identity, target }, ports)
    return sources && { entry, sources }
  }

  async function listValues(allowed: AllowedCommand, request: HelpRequest & TypedArgument): Promise<Choice[]> {
    const { argument, typed } = request
    const { entry, sources } = allowed

    // `at` is the time for which to schedule the command. Other arguments, as in `help`, may name a command.
    if (argument === 'at' && takesAt(entry.command)) {
      return completeTime(typed, await ports.languageOf(request.identity, request.locales))
    }

    const schema = findArg(entry.command.args, argument)
    if (schema && describeArg(schema).kind === 'command') {
      const paths = ports.catalogue.entries.map(({ path }) => path)
      return filterNames(typed, paths)
    }

    return completeValue(entry, argument, typed, sources)
  }

  async function listAllowedClusters(request: HelpRequest): Promise<string[]> {
    const allowedByCluster = await Promise.all(
      ports.clusterNames.map((cluster) => checkAllowed({ ...request, values: { cluster } })),
    )
    return ports.clusterNames.filter((_, i) => allowedByCluster[i])
  }

  async function listAllowedValues(request: HelpRequest & TypedArgument): Promise<Choice[]> {
    if (request.argument === 'cluster') return filterNames(request.typed, await listAllowedClusters(request))

    const allowed = await checkAllowed(request)
    return allowed ? listValues(allowed, request) : []
  }

  return {
    complete: async (request) => (await listAllowedValues(request)).slice(0, request.limit),
    async missingFields(request) {
      const allowed = await checkAllowed(request)
      if (!allowed) return undefined

      const lacksCluster = allowed.sources.cluster === undefined && allowed.entry.command.scope === 'cluster'
      if (lacksCluster) return undefined

      const language = await ports.languageOf(request.identity, request.locales)
      const fields = await buildFormFields(allowed.entry, { ...request.values }, language, allowed.sources)
      return {
        title: titleAct(allowed.entry, language),
        fields: fields.filter(({ name }) => !(name in request.values)),
      }
    },
  }
}
