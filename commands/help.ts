/**
 * The `help` command. Without an argument, it shows a first page with buttons for common tasks. It can also explain a
 * group (`help vm`), a single command (`help vm create`) or how to schedule a change (`help at`).
 *
 * Replies are shortened to fit on a phone, and adding `all` shows the rest. The pages are built in src/dialog/help/.
 */
import { z } from 'zod'
import { glanceAtSite } from '../src/cluster/guests/site-advice.ts'
import { answer, defineCommand } from '../src/core/command.ts'
import { UserError } from '../src/core/errors.ts'
import { hasSecondNode } from '../src/core/evidence/second-node.ts'
import { any, type RoleScope, roles } from '../src/core/roles.ts'
import { arg } from '../src/core/values/args.ts'
import { parseChoice } from '../src/core/values/choice.ts'
import { aboutAt, aboutCommand } from '../src/dialog/help/about-command.ts'
import type { HelpContext, HelpLength } from '../src/dialog/help/context.ts'
import { aboutGroup, allCommands, type FirstStep, firstPage } from '../src/dialog/help/lists.ts'
import { withInvitation } from '../src/features/course/invitation.ts'
import { withNextStep } from '../src/features/drills/next-step/offer-step.ts'
import { tokenize } from '../src/syntax/parse.ts'

/** Matches the English and Spanish names of the help topic on scheduling, such as `at`, `at:` or `later`. */
const atTopicPattern = /^(?:at|later|hora|a-las|m[aá]s tarde):?$/

// Each button runs `line`. If that only lists the choices for another command (`leadsTo`), the user must be allowed to
// run both.
const newVmSteps: FirstStep[] = [
  { label: 'fromIso', line: 'storage contents content:iso', leadsTo: 'vm create' },
  { label: 'fromTemplate', line: 'vm list template:true', leadsTo: 'vm create' },
]
const readingSteps: FirstStep[] = [
  { label: 'incidents', line: 'incident list' },
  { label: 'status', line: 'status' },
  { label: 'vms', line: 'vm list' },
  { label: 'whoami', line: 'whoami' },
  { label: 'glossary', line: 'glossary' },
  { label: 'language', line: 'language' },
]
/**
 * The buttons for a cluster's first page, which shows the first few that the user is allowed to use. Quorum's main
 * workflow comes first, in the same order as in the lab's tour.
 */
const clusterSteps: FirstStep[] = [
  { label: 'join', line: 'cluster info', leadsTo: 'cluster join' },
  ...newVmSteps,
  { label: 'haGroups', line: 'ha groups' },
  { label: 'drill', line: 'drill run' },
  ...readingSteps,
]
/** The buttons for a standalone host. They leave out everything that needs a second node. */
const loneHostSteps: FirstStep[] = [
  { label: 'container', line: 'ct create' },
  ...newVmSteps,
  { label: 'backup', line: 'backup run' },
  { label: 'health', line: 'health' },
  ...readingSteps,
]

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
      act: 'Help',
      args: { command: 'Command or group, such as vm create or vm. Add all for everything' },
      strings: {
        title: 'Commands',
        text: 'Details: `/pve help vm create`. Add `--explain` to a command to see its plan without running it.',
        plainWords: 'Write in plain words, such as “what is down?” or “start web1”, or press a button.',
        plainWordsInDiscord: 'In `/pve`, write in plain words, such as “what is down?”, or press a button.',
        join: 'Join a host',
        fromIso: 'VM from an ISO',
        fromTemplate: 'VM from a template',
        haGroups: 'HA groups',
        drill: 'Run a drill',
        container: 'New container',
        backup: 'Back up',
        health: 'Health',
        incidents: 'Incidents',
        status: 'Status',
        vms: 'VMs',
        whoami: 'My role',
        glossary: 'Glossary',
        language: 'Language',
        topics: 'More: help and a topic',
        clusterCommands: 'Everything about the cluster',
        allCommands: 'All commands',
        details: 'Details: `/pve help {command}`',
        moreCommands: 'More commands',
        allOfGroup: 'All {count} commands',
        moreArguments: 'More arguments',
        allArguments: 'All {count} arguments',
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
        ownCourse: 'affects only your course and its simulated cluster',
        ownSettings: 'changes only your own settings',
        changes: 'makes changes: at once, unless the plan finds a risk',
        confirmation: 'asks for confirmation',
        approval: 'asks for confirmation and, by default, for the approval of another person',
        mayNeedApproval: 'some plans need approval',
        mayNeedAdmin: 'admin for some plans',
        anyone: 'none',
        student: 'student',
        teacher: 'teacher',
        cannot: '{role}; you do not have it here. Ask: {who}',
        also: 'Other names',
        later: 'Later',
        laterTimes: '{key}:02:00, {key}:in 2h',
        laterTitle: 'Order a change for later',
        laterText:
          'Add `{key}:` and a time in your time zone to a command that runs as a job. It is confirmed now, and checked again at that time. A time without a day is the next one, and tonight is the next 02:00.',
        laterJobs: 'Show the jobs',
        pools: 'Roles limited to pools',
        poolsNone: 'cannot use it',
        poolsShown: 'can use it, and see only what is in those pools',
        poolsWhere: 'can use it if {args} is in those pools',
        inPools: 'only in the pools {pools}: {role}',
      },
    },
    es: {
      summary: 'Mostrar los comandos, o cómo usar uno de ellos',
      act: 'Ayuda',
      args: { command: 'Comando o grupo, por ejemplo vm create o vm. Agrega todos para ver todo' },
      strings: {
        title: 'Comandos',
        text: 'Detalles: `/pve help vm create`. Agrega `--explain` a un comando para ver su plan sin ejecutarlo.',
        plainWords: 'Escribe con tus palabras, como «¿qué está caído?» o «inicia web1», o presiona un botón.',
        plainWordsInDiscord: 'En `/pve`, escribe con tus palabras, como «¿qué está caído?», o presiona un botón.',
        join: 'Unir un equipo',
        fromIso: 'VM desde una ISO',
        fromTemplate: 'VM desde una plantilla',
        haGroups: 'Grupos de HA',
        drill: 'Hacer un simulacro',
        container: 'Nuevo contenedor',
        backup: 'Respaldar',
        health: 'Salud',
        incidents: 'Incidentes',
        status: 'Estado',
        vms: 'Lista de VM',
        whoami: 'Mi rol',
        glossary: 'Glosario',
        language: 'Idioma',
        topics: 'Más: ayuda y un tema',
        clusterCommands: 'Todo lo del clúster',
        allCommands: 'Todos los comandos',
        details: 'Detalles: `/pve help {command}`',
        moreCommands: 'Más comandos',
        allOfGroup: 'Los {count} comandos',
        moreArguments: 'Más argumentos',
        allArguments: 'Los {count} argumentos',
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
        ownCourse: 'solo afecta a tu curso y a su clúster simulado',
        ownSettings: 'solo cambia tus propios ajustes',
        changes: 'hace cambios: de inmediato, si el plan no tiene riesgos',
        confirmation: 'pide confirmación',
        approval: 'pide confirmación y, por defecto, la aprobación de otra persona',
        mayNeedApproval: 'a veces requiere aprobación',
        mayNeedAdmin: 'admin para algunos planes',
        anyone: 'ninguno',
        student: 'estudiante',
        teacher: 'docente',
        cannot: '{role}; aquí no lo tienes. Pídeselo a: {who}',
        also: 'Otros nombres',
        later: 'Más tarde',
        laterTimes: '{key}:02:00, {key}:en 2h',
        laterTitle: 'Programar un cambio para más tarde',
        laterText:
          'Agrega {key}: y una hora de tu zona horaria a un comando que se ejecuta como trabajo. Se confirma ahora y se vuelve a comprobar a esa hora. Una hora sin día es la próxima, y «esta noche» son las próximas 02:00.',
        laterJobs: 'Ver los trabajos',
        pools: 'Roles limitados a pools',
        poolsNone: 'no pueden usarlo',
        poolsShown: 'pueden usarlo, y ven solo lo que está en esos pools',
        poolsWhere: 'pueden usarlo si {args} está en esos pools',
        inPools: 'solo en los pools {pools}: {role}',
      },
    },
  },
  phrases: {
    en: ['(help|commands|I need help|what can you do|how does this work)'],
    es: ['(ayuda|comandos|qué puedes hacer)'],
  },
  examples: [
    { input: 'help', answers: true },
    { input: 'help vm create', answers: true },
    { input: 'help vm', answers: true },
    { input: 'help all', answers: true },
    { input: 'help at', answers: true },
    { input: 'help xyzzy', refuses: 'unknown-command' },
  ],
  async plan({ args, caller, cluster, channel, proxmox, translate, services, signal }) {
    const place: RoleScope = { cluster: cluster || any, channel }
    // For each role, find the pools in which the user has it, so that the pages can say what the user may run.
    const poolsByRole = await Promise.all(roles.map((role) => services.access.poolsOf(caller.identity, place, role)))
    const inPools = new Map(roles.map((role, i) => [role, poolsByRole[i]!]))

    const { language, role } = caller
    const context: HelpContext = {
      translate: translate as HelpContext['translate'],
      language,
      services,
      place,
      role,
      inPools,
    }

    if (args.command === undefined) {
      const maySeeCluster = cluster !== '' && role !== undefined
      const site = maySeeCluster ? await glanceAtSite(proxmox, signal) : undefined
      // A single host without guests is probably the start of a new cluster, so it gets the cluster's buttons.
      const isLoneHost = site !== undefined && !hasSecondNode(site.nodes) && site.guests.length > 0

      const page = withInvitation(firstPage(context, isLoneHost ? loneHostSteps : clusterSteps), services, language)
      // Add a button for the next step in setting up the site, if there is one.
      return answer(site ? await withNextStep(page, { proxmox, cluster, services, caller }) : page)
    }

    // Strip the slash command's prefix, so that `help /pve vm create` works too.
    const tokens = tokenize(args.command.replace(/^\/?(?:pve\s+)?/i, ''))
    const wantsAll = parseChoice(['all'], tokens.at(-1)?.text ?? '') !== undefined
    if (wantsAll) tokens.pop()
    if (tokens.length === 0) return answer(allCommands(context))
    const length: HelpLength = wantsAll ? 'whole' : 'short'

    // The topic is a group, scheduling or a single command, in that order.
    const topic = tokens.map(({ text }) => text.toLowerCase()).join(' ')
    const group = services.catalogue.groupNamed(topic)?.name
    if (group !== undefined) return answer(aboutGroup(group, length, context))

    if (atTopicPattern.test(topic)) return answer(aboutAt(context))

    const match = services.catalogue.findExact(tokens)
    if (!match) throw new UserError('unknown-command', { given: topic.slice(0, 80) })
    return answer(aboutCommand(match.entry, length, context))
  },
})
