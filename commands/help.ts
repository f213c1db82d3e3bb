import { z } from 'zod'
import { arg, describeArg } from '../src/core/args.ts'
import type { Catalogue, Entry } from '../src/core/catalogue.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { Refused } from '../src/core/errors.ts'
import { byNeed } from '../src/core/everyday.ts'
import type { Language, Values } from '../src/core/language.ts'
import type { Field } from '../src/core/message.ts'
import { tokenize } from '../src/core/parse.ts'
import { wants } from '../src/core/refusal.ts'
import { holds, type Place, type Role, roles } from '../src/core/roles.ts'
import type { Services } from '../src/core/services.ts'
import { withInvitation } from '../src/lessons/invitation.ts'

/** Lists the commands that the asker may run and who can run the others, or explains one command or group. */
export default defineCommand({
  aliases: { es: ['ayuda'] },
  role: 'anyone',
  risk: 'reads',
  cluster: false,
  args: z.object({ command: arg.command().optional() }),
  positionals: ['command'],
  text: {
    en: {
      summary: 'Show the commands, or how to use one of them',
      args: { command: 'Command or group, such as vm create or vm. Default: all' },
      words: {
        title: 'Commands',
        text: 'Details: `/pve help vm create`. Add `--explain` to a command to see its plan without running it.',
        command: 'Command',
        about: 'Description',
        needs: 'Requires the role {role}',
        holders: '{commands} (ask: {who})',
        usage: '/pve {usage}',
        argument: 'Argument',
        wants: 'Value',
        fallback: 'Default',
        required: 'required',
        optional: '-',
        risk: 'Effect',
        reads: 'reads only',
        changes: 'makes changes: shows the plan and starts at once',
        endangers: 'can interrupt running services: asks for confirmation',
        destroys: 'deletes data: asks for confirmation and for the approval of another person',
        anyone: 'none',
        cannot: '{role}; you do not have it here. Ask: {who}',
        also: 'Other names',
        drill: 'causes a failure on purpose: asks for the approval of another person',
        access: 'changes permissions: asks for the approval of another person',
        pools: 'Roles limited to pools',
        poolsNone: 'cannot use it',
        poolsShown: 'can use it, and see only what is in those pools',
        poolsWhere: 'can use it if {args} is in those pools',
        inPools: 'only in the pools {pools}: {role}',
      },
      refusals: {
        'unknown-command-near': { says: 'Unknown command: {given}. Did you mean {near}?', hint: 'help {first}' },
      },
    },
    es: {
      summary: 'Mostrar los comandos, o cómo usar uno de ellos',
      args: { command: 'Comando o grupo, por ejemplo vm create o vm. Por defecto: todos' },
      words: {
        title: 'Comandos',
        text: 'Detalles: `/pve help vm create`. Agrega `--explain` a un comando para ver su plan sin ejecutarlo.',
        command: 'Comando',
        about: 'Descripción',
        needs: 'Requiere el rol {role}',
        holders: '{commands} (pídeselo a: {who})',
        usage: '/pve {usage}',
        argument: 'Argumento',
        wants: 'Valor',
        fallback: 'Por defecto',
        required: 'obligatorio',
        optional: '-',
        risk: 'Efecto',
        reads: 'solo lee',
        changes: 'hace cambios: muestra el plan y empieza de inmediato',
        endangers: 'puede interrumpir servicios: pide confirmación',
        destroys: 'borra datos: pide confirmación y la aprobación de otra persona',
        anyone: 'ninguno',
        cannot: '{role}; aquí no lo tienes. Pídeselo a: {who}',
        also: 'Otros nombres',
        drill: 'provoca una falla a propósito: pide la aprobación de otra persona',
        access: 'cambia permisos: pide la aprobación de otra persona',
        pools: 'Roles limitados a pools',
        poolsNone: 'no pueden usarlo',
        poolsShown: 'pueden usarlo, y ven solo lo que está en esos pools',
        poolsWhere: 'pueden usarlo si {args} está en esos pools',
        inPools: 'solo en los pools {pools}: {role}',
      },
      refusals: {
        'unknown-command-near': {
          says: 'Comando desconocido: {given}. ¿Quisiste decir {near}?',
          hint: 'help {first}',
        },
      },
    },
  },
  examples: [
    { say: 'help', answers: true },
    { say: 'help vm create', answers: true },
    { say: 'help vm', answers: true },
    { say: 'help vm creat', refuses: 'unknown-command-near' },
  ],
  async plan({ args, asker, cluster, channel, say, services }) {
    const place = { cluster: cluster || undefined, channel }
    const limited = await Promise.all(roles.map((role) => services.access.poolsOf(asker.identity, place, role)))
    const inPools = new Map(roles.map((role, i) => [role, limited[i]!]))
    const words = { say: say as Say, language: asker.language, services, place, role: asker.role, inPools }
    if (args.command === undefined) return answer(withInvitation(overview(words), services, asker.language))
    const asked = tokenize(args.command.replace(/^\/?(?:pve\s+)?/i, ''))
    const typed = asked.map(({ text }) => text.toLowerCase()).join(' ')
    const group = services.catalogue.groupNamed(typed)?.name
    if (group !== undefined) return answer(aboutGroup(group, words))
    const found = services.catalogue.find(asked)
    if (found && 'entry' in found) return answer(aboutCommand(found.entry, words))
    const near = found?.near ?? []
    const given = typed.slice(0, 80)
    if (near.length === 0) throw new Refused('unknown-command', { given })
    throw new Refused('unknown-command-near', { given, near: near.join(', '), first: near[0] })
  },
})

type Say = (key: string, values?: Values) => string
interface Words {
  say: Say
  language: Language
  services: Services
  place: Place
  role: Role | undefined
  /** For each role, the pools to which it is limited. */
  inPools: ReadonlyMap<Role, readonly string[]>
}

/** Discord knows a command by one name only, and every value there has the name of its option. */
const isDiscord = ({ channel }: Place): boolean => channel.startsWith('discord:')

/** Whether the asker may run the command here, at least in some pools. */
const may = ({ command }: Entry, { role, inPools }: Words): boolean =>
  holds(role, command.role) || poolsFor(command, inPools).length > 0

const poolsFor = ({ role, pools }: Entry['command'], inPools: Words['inPools']): readonly string[] =>
  pools === undefined || role === 'anyone' ? [] : (inPools.get(role) ?? [])

/** One row for each group, the most used first. Commands that need another role are listed below, with who has it. */
function overview(words: Words) {
  const { say, language, services, place, role, inPools } = words
  const { catalogue } = services
  const open = catalogue.entries.filter((entry) => may(entry, words))
  const names = [...new Set(open.map(({ group, path }) => group ?? path))].sort(byNeed)
  const rows = names.map((name) => [
    name,
    catalogue.get(name)?.command.text[language].summary ??
      `${summaryOf(catalogue, name, language)} (${verbs(open, name).join(', ')})`,
  ])
  const rest = roles
    .filter((needed) => !holds(role, needed))
    .flatMap((needed): Field[] => {
      const closed = catalogue.entries.filter((entry) => entry.command.role === needed && !may(entry, words))
      const paths = closed.map(({ path }) => path)
      if (paths.length === 0) return []
      const who = services.access.whoMay(needed, place).join(', ') || services.words[language].say.none
      const value = say('holders', { commands: paths.join(', '), who })
      return [{ name: say('needs', { role: services.words[language].roles[needed] }), value }]
    })
  const [limited] = [...inPools].filter(([needed, pools]) => !holds(role, needed) && pools.length > 0).reverse()
  const limits = limited === undefined ? [] : [{ name: say('pools'), value: poolLine(...limited, words) }]
  const table = { columns: [say('command'), say('about')], rows }
  return { title: say('title'), text: say('text'), table, fields: [...limits, ...rest] }
}

const summaryOf = (catalogue: Catalogue, group: string, language: Language) =>
  catalogue.groups.get(group)?.text[language].summary ?? ''

const verbs = (entries: readonly Entry[], group: string) =>
  entries
    .filter((entry) => entry.group === group)
    .map(({ path }) => path)
    .sort(byNeed)
    .map((path) => path.slice(group.length + 1))

function aboutGroup(group: string, { say, language, services, place }: Words) {
  const { labels, roles: names } = services.words[language]
  const entries = services.catalogue.entries.filter((entry) => entry.group === group)
  const aliases = Object.values(services.catalogue.groups.get(group)?.aliases ?? {}).flat()
  return {
    title: `${group}: ${summaryOf(services.catalogue, group, language)}`,
    text: say('text'),
    fields: aliases.length > 0 && !isDiscord(place) ? [{ name: say('also'), value: aliases.join(', ') }] : [],
    table: {
      columns: [say('command'), say('about'), labels.role],
      rows: entries.map(({ path, command }) => [
        path,
        command.text[language].summary,
        command.role === 'anyone' ? say('anyone') : names[command.role],
      ]),
    },
  }
}

function aboutCommand(entry: Entry, words: Words) {
  const { say, language, services, place } = words
  const { command, path } = entry
  const shared = services.words[language]
  const text = command.text[language]
  const shape = Object.entries(command.args.shape).map(
    ([name, schema]) => [name, describeArg(schema as z.ZodType)] as const,
  )
  const usage = shape.map(([name, { required, kind }]) => {
    const isPositional = !isDiscord(place) && command.positionals?.includes(name as never)
    const value = kind === 'boolean' ? 'true' : kind.toUpperCase()
    const typed = isPositional ? name.toUpperCase() : `${name}:${value}`
    return required ? typed : `[${typed}]`
  })
  const rows = shape.map(([name, { kind, min, max, options, required, default: fallback }]) => [
    name,
    (text.args as Record<string, string>)[name] ?? '',
    wants(shared, { kind, min, max, options: options?.join(', ') }),
    required ? say('required') : (fallback ?? say('optional')),
  ])
  const same = services.catalogue.entries.filter((other) => other.file === entry.file && other.path !== path)
  const aliases = isDiscord(place) ? [] : services.catalogue.aliasesOf(entry)
  const also = [...aliases, ...same.map((other) => other.path)]
  // Examples that work are shown first; refused ones are useful as tests only.
  const working = command.examples.filter(({ refuses }) => refuses === undefined)
  const shown = working.length > 0 ? working : command.examples
  // The prefix marks a line as a command, which Discord's adapter then writes in its own syntax.
  const prefix = isDiscord(place) ? '/pve ' : ''
  const examples = shown.map(({ say: line }) => prefix + line.replace(entry.file, path))
  return {
    title: text.summary,
    fields: [
      { name: shared.say.usage, value: say('usage', { usage: [path, ...usage].join(' ') }) },
      { name: say('risk'), value: riskLine(command, say) },
      { name: shared.labels.role, value: roleLine(entry, words) },
      ...(services.access.knowsPools && command.role !== 'anyone'
        ? [{ name: say('pools'), value: poolsLine(command.pools, say) }]
        : []),
      ...(also.length > 0 ? [{ name: say('also'), value: also.join(', ') }] : []),
      { name: shared.say.examples, value: [...new Set(examples)].join('\n') },
    ],
    ...(rows.length > 0
      ? { table: { columns: [say('argument'), say('about'), say('wants'), say('fallback')], rows } }
      : {}),
  }
}

const poolLine = (role: Role, pools: readonly string[], { say, language, services }: Words): string =>
  say('inPools', { pools: pools.join(', '), role: services.words[language].roles[role] })

function riskLine({ risk, approval }: Entry['command'], say: Say): string {
  if (approval === undefined) return say(risk)
  return `${say(risk)}; ${approval === 'drill' ? say('drill') : say('access')}`
}

function poolsLine(pools: Entry['command']['pools'], say: Say): string {
  if (pools === undefined) return say('poolsNone')
  return pools === 'shown' ? say('poolsShown') : say('poolsWhere', { args: pools.map((name) => `${name}:`).join(', ') })
}

function roleLine({ command }: Entry, words: Words): string {
  const { say, language, services, place, role, inPools } = words
  const shared = services.words[language]
  if (command.role === 'anyone') return say('anyone')
  const name = shared.roles[command.role]
  if (holds(role, command.role)) return name
  const pools = poolsFor(command, inPools)
  if (pools.length > 0) return poolLine(command.role, pools, words)
  const who = services.access.whoMay(command.role, place).join(', ') || shared.say.none
  return say('cannot', { role: name, who })
}
