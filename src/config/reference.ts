/** Generates docs/reference/configuration.md from the schema of quorum.yaml. */
import { readFileSync } from 'node:fs'
import { z } from 'zod'
import { eventKinds } from '../core/cluster-events.ts'
import { type Path, pathText } from './faults.ts'
import { expectations } from './kinds.ts'
import { fileSchema } from './schema.ts'
import { findSecretUse } from './secret-places.ts'

interface Setting {
  path: Path
  /** A description of the allowed values, such as "a whole number from 0 to 10". */
  expects: string
  /** `required`, `optional`, or the default value formatted as Markdown code. */
  presence: string
}

const introduction = `# Configuration

This page lists every key of \`quorum.yaml\`. Only \`clusters\` is required. A process reads the file when it starts, and lists
all errors with their line numbers. \`\${NAME}\` takes a value from the environment, and \`\${file:PATH}\` from a file.

A default applies when the file leaves the key out. \`quorum setup\` writes other values for some keys, such as \`approvals.solo\`
and \`chat.discord.commands\`, so check your own file. A key marked "required" is needed only if you set its parent.
\`npm run docs\` generates this page from the schema and [examples/quorum.yaml](../../examples/quorum.yaml).

## Environment

Variables come from the environment, and then from [the process's files](../guide/running.md#keep-secrets-from-the-bot) in the folder of
\`quorum.yaml\`, such as \`quorum.env\`. Write \`NAME='value'\` there: without single quotes, \`#\` and \`$\` change a value. Quorum names each line
that it cannot read, and does not start if that line should set \`REDIS_URL\`, \`QUORUM_KEY\` or \`QUORUM_DATA\`. The lab reads none of these files.

| Variable | Meaning | Default |
|---|---|---|
| \`QUORUM_CONFIG\` | path of the configuration | \`./quorum.yaml\` |
| \`QUORUM_DATA\` | the data folder | \`./.quorum\` |
| \`QUORUM_KEY\` | 32 bytes in hex or base64, which sign and encrypt what is stored | the file \`key\` in the data folder, created at the first start |
| \`REDIS_URL\` | \`redis://\`, \`rediss://\`, \`unix://\` or \`redis+sentinel://h1:26379,h2:26379/master\` | the private Redis of \`quorum start\` |
| \`REDIS_CA\` | the CA certificate of a \`rediss://\` server, or its whole chain: a PEM file, or its text | the system's CAs |
| \`QUORUM_TAKEOVER_MS\` | for tests: how long a dead process keeps its jobs, 1000 to 10000 | |
| \`PORT\` | \`http.listen\` becomes \`0.0.0.0:PORT\`, unless the file sets it | |
| \`QUORUM_WEB_HOST\` | for containers: the IP address that replaces a loopback address in \`chat.web.listen\`, if the chat has \`signIn: link\` | |
| \`LOG_LEVEL\` | fatal, error, warn, info, debug, trace or silent | info |
| \`NO_COLOR\` | no colours in the terminal | |
`

/** Returns every setting in quorum.yaml. */
export const listSettings = (): Setting[] => listSettingsBelow(fileSchema('bot', '.'), [], 'required')

/**
 * Walks the zod schema and returns its scalar settings. In paths, `0` stands for any list item and `NAME` for any key.
 */
function listSettingsBelow(schema: z.core.$ZodType, path: Path, presence: string): Setting[] {
  const expectation = expectations.get(schema)
  if (expectation) return [{ path, expects: expectation.expects, presence }]
  if (path.join('.') === 'oncall.severity') {
    return [{ path, expects: `a severity for any of these events: ${eventKinds.join(', ')}`, presence: 'optional' }]
  }

  if (schema instanceof z.ZodOptional) return listSettingsBelow(schema.unwrap(), path, 'optional')
  // A "prefault" is a default value that is written as it would be in the file, such as `"2s"`.
  if (schema instanceof z.ZodPrefault)
    return listSettingsBelow(schema.unwrap(), path, `\`${JSON.stringify(schema.def.defaultValue)}\``)
  if (schema instanceof z.ZodPipe) return listSettingsBelow(schema.in, path, presence)
  if (schema instanceof z.ZodArray) return listSettingsBelow(schema.element, [...path, 0], presence)
  if (schema instanceof z.ZodRecord) return listSettingsBelow(schema.valueType, [...path, 'NAME'], presence)

  if (!(schema instanceof z.ZodObject)) throw new Error(`${pathText(path)} is not made with the kinds of kinds.ts`)
  return Object.entries(schema.shape).flatMap(([key, value]) => listSettingsBelow(value, [...path, key], 'required'))
}

/** Returns the paragraph of examples/quorum.yaml that contains a section, including its explanatory comments. */
export function exampleOf(section: string): string {
  const example = readFileSync(new URL('../../../examples/quorum.yaml', import.meta.url), 'utf8')
  const paragraph = example.split('\n\n').find((text) => new RegExp(`^(?:# )?${section}:`, 'm').test(text))
  if (!paragraph) throw new Error(`examples/quorum.yaml lacks ${section}`)
  return paragraph.trim()
}

/** Shortens an error's wording to a type name: "a whole number from 0 to 10" becomes "integer from 0 to 10". */
function formatType(expects: string): string {
  if (expects === 'text') return 'string'
  return expects.replace(/^(?:an?|the) /, '').replace('whole number', 'integer')
}

function writeTableRow({ path, expects, presence }: Setting): string {
  // List the processes that need this secret. The secret may be the setting's parent, such as a whole token.
  const readers = (['bot', 'worker', 'root-worker'] as const).filter((role) =>
    [path, path.slice(0, -1)].some((place) => findSecretUse(role, place) === 'needs'),
  )
  return `| \`${pathText(path).replaceAll('[0]', '[]')}\` | ${formatType(expects)} | ${presence} | ${readers.join(', ')} |`
}

export function configurationReference(): string {
  const settings = listSettings()
  const sectionNames = new Set(settings.map(({ path }) => String(path[0])))
  const sections = [...sectionNames].map((section) => writeSection(section, settings))

  return [introduction, ...sections].join('\n')
}

function writeSection(section: string, settings: readonly Setting[]): string {
  return [
    `## ${section}\n\n\`\`\`yaml\n${exampleOf(section)}\n\`\`\`\n`,
    '| Key | Type | Default | Secret, read by |\n|---|---|---|---|',
    ...settings.filter(({ path }) => path[0] === section).map(writeTableRow),
    '',
  ].join('\n')
}
