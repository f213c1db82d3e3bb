/** The fixed English and Spanish texts of the command reference, which reference.ts generates as Markdown. */
import { defineTexts } from '../../core/language.ts'

const introductionEn = `# Commands

This page lists every chat command. \`npm run docs\` generates it. *[En español](../es/commands.md)*

**Syntax.** In Slack and the web chat, type \`/pve\`, the command, and its arguments as \`name:value\`. Put a value with spaces
in quotes. Arguments shown in capitals can be typed without their name, and those in brackets are optional.
Add \`--explain\` to see the plan without running it, or \`cluster:NAME\` to choose a cluster.

**Discord.** \`/pve\` takes every command there too. After \`quorum setup\`, only the daily commands also have a slash command
of their own, such as \`/vm create\`. Set \`chat.discord.commands: all\` to register the others.
Those that do not fit under \`/vm\` have a hyphen, as in \`/vm-replicate\`.

**Later.** \`at:\` schedules a job in your time zone: \`at:02:00\`, \`at:sat 22:00\`, \`at:in 2h\`, \`at:tonight\` or \`at:2027-01-03 02:00\`.
You cannot schedule a job that needs a password or a pasted line.

**Roles and risks.** Each command names the lowest [role](../guide/roles.md) that can request it. Its risk is a class that decides who must
agree, and does not say whether data is deleted. These are the defaults, which [\`approvals\`](configuration.md#approvals) can change:

| Risk | Who must agree |
|---|---|
| reads | Nobody. |
| changes | Nobody, unless the plan finds a risk, such as downtime. Then you confirm. |
| endangers | You confirm. Drills and changes of permissions also need another person's approval. |
| destroys | You confirm, and another person approves. |`

const introductionEs = `# Comandos

Esta página lista todos los comandos del chat. La genera \`npm run docs\`. *[In English](../reference/commands.md)*

**Sintaxis.** En Slack y en el chat web, escribe \`/pve\`, el comando y sus argumentos como \`nombre:valor\`. Pon entre comillas los
valores con espacios. Los argumentos en mayúsculas se pueden escribir sin su nombre, y los que van entre corchetes son opcionales.
Agrega \`--explain\` para ver el plan sin ejecutarlo, o \`cluster:NOMBRE\` para elegir un clúster.

**Discord.** Ahí \`/pve\` también acepta todos los comandos. Después de \`quorum setup\`, solo los de uso diario tienen además su
propio comando de barra, como \`/vm create\`. Pon \`chat.discord.commands: all\` para registrar los demás.
Los que no caben en \`/vm\` llevan un guion, como \`/vm-replicate\`.

**Más tarde.** \`hora:\` programa un trabajo en tu zona horaria: \`hora:02:00\`, \`hora:sáb 22:00\`, \`hora:en 2h\`, \`hora:esta noche\` u \`hora:2027-01-03 02:00\`.
No puedes programar un trabajo que necesita una contraseña o una línea pegada.

**Roles y riesgos.** Cada comando indica el [rol](roles.md) más bajo que puede pedirlo. Su riesgo es una clase que decide quién debe estar
de acuerdo, y no dice si se borran datos. Estos son los valores por defecto, que puedes cambiar con [\`approvals\`](../reference/configuration.md#approvals):

| Riesgo | Quién debe estar de acuerdo |
|---|---|
| reads | Nadie. |
| changes | Nadie, salvo que el plan encuentre un riesgo, como una interrupción. Entonces confirmas tú. |
| endangers | Confirmas tú. Los simulacros y los cambios de permisos también necesitan la aprobación de otra persona. |
| destroys | Confirmas tú, y aprueba otra persona. |`

export const referenceTexts = defineTexts({
  en: {
    introduction: introductionEn,
    aboutTypes: '**Types.** Sizes count in powers of 1,024.\n\n| Type | Value |\n|---|---|',
    groups: '**Aliases of groups:** {groups}.',
    columns: '| Argument | Type | Default | Description |',
    required: 'required',
    syntax: 'Syntax: `{syntax}`',
    aliases: 'Also: {aliases}',
    later: 'Takes `at:`.',
    facts: 'Role: {role}. Risk: {risk}.',
    members: { student: 'student', teacher: 'teacher' },
    // What running a command involves (see requirements.ts). `{risk}` is the name of its risk, such as `reads`.
    effects: {
      reads: '{risk}, answers at once',
      ownCourse: '{risk}, affects only your course',
      ownSettings: '{risk}, changes only your settings',
      changes: '{risk} something',
      confirmation: '{risk}, needs confirmation',
      approval: '{risk}, needs confirmation and approval',
    },
    somePlansNeed: { approval: 'Some plans need approval.', admin: 'Some plans need an admin.' },
    range: '{min} to {max}',
    // The name of each kind of argument, as shown in the Type column.
    types: {
      text: 'string',
      name: 'hostname',
      guest: 'guest',
      node: 'node',
      storage: 'storage',
      iso: 'ISO',
      pool: 'pool',
      incident: 'incident',
      size: 'size',
      disk: 'disk',
      boolean: 'boolean',
      job: 'job',
      command: 'command',
      template: 'template',
      word: 'identifier',
      tag: 'tag',
      tags: 'tags',
      snapshot: 'snapshot',
      lifetime: 'duration',
      time: 'time',
      day: 'date',
      newSize: 'new size',
      address: 'CIDR',
      ip: 'IPv4',
    },
  },
  es: {
    introduction: introductionEs,
    aboutTypes: '**Tipos.** Los tamaños se cuentan en potencias de 1024.\n\n| Tipo | Valor |\n|---|---|',
    groups: '**Alias de los grupos:** {groups}.',
    columns: '| Argumento | Tipo | Por defecto | Descripción |',
    required: 'obligatorio',
    syntax: 'Sintaxis: `{syntax}`',
    aliases: 'También: {aliases}',
    later: 'Acepta `hora:`.',
    facts: 'Rol: {role}. Riesgo: {risk}.',
    members: { student: 'estudiante', teacher: 'docente' },
    effects: {
      reads: '{risk}, solo lee',
      ownCourse: '{risk}, solo afecta a tu curso',
      ownSettings: '{risk}, solo cambia tus ajustes',
      changes: '{risk}, cambia algo',
      confirmation: '{risk}, requiere confirmación',
      approval: '{risk}, requiere confirmación y aprobación',
    },
    somePlansNeed: { approval: 'Algunos planes requieren aprobación.', admin: 'Algunos planes requieren un admin.' },
    range: '{min} a {max}',
    types: {
      text: 'texto',
      name: 'hostname',
      guest: 'guest',
      node: 'nodo',
      storage: 'almacenamiento',
      iso: 'ISO',
      pool: 'pool',
      incident: 'incidente',
      size: 'tamaño',
      disk: 'disco',
      boolean: 'booleano',
      job: 'trabajo',
      command: 'comando',
      template: 'plantilla',
      word: 'identificador',
      tag: 'etiqueta',
      tags: 'etiquetas',
      snapshot: 'snapshot',
      lifetime: 'duración',
      time: 'hora',
      day: 'fecha',
      newSize: 'nuevo tamaño',
      address: 'CIDR',
      ip: 'IPv4',
    },
  },
})
