/** Runs the lines of the Dockerfile without a container, in folders that stand for the file systems of its stages. */
import { execFile } from 'node:child_process'
import { cp, mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'

interface Instruction {
  name: string
  text: string
}

/** How the image starts Quorum. */
export interface Launcher {
  /** The whole command line. Without `words` it runs the image's default command. */
  commandLine(words?: string[]): string[]
  env: NodeJS.ProcessEnv
}

export interface ContainerSetup {
  /** Is mounted at /config. */
  configFolder: string
  env: Record<string, string>
}

async function readStages(checkout: string): Promise<Instruction[][]> {
  const source = await readFile(join(checkout, 'Dockerfile'), 'utf8')
  const stages: Instruction[][] = []
  for (const [, name = '', text = ''] of source.replaceAll('\\\n', ' ').matchAll(/^([A-Z]+) (.+)$/gm)) {
    if (name === 'FROM') stages.push([])
    else stages.at(-1)?.push({ name, text })
  }
  return stages
}

/** .dockerignore excludes everything, and then names the files and folders that the build gets. */
async function listContext(checkout: string): Promise<string[]> {
  const rules = await readFile(join(checkout, '.dockerignore'), 'utf8')
  return [...rules.matchAll(/^!(.+)$/gm)].map(([, path]) => path!)
}

const moveBelow = (root: string, text: string): string => text.replaceAll(/(?<=^|[\s="])\/(?=\w)/g, `${root}/`)

async function runBuildStage(checkout: string, stage: Instruction[], root: string): Promise<void> {
  const context = await listContext(checkout)
  // The variables of a surrounding `npm run` would point the stage's npm at the checkout.
  const variables = Object.entries(process.env).filter(([name]) => !/^npm_(?!config_(?:cache|registry)$)/.test(name))
  const env = { ...Object.fromEntries(variables), npm_config_prefer_offline: 'true' }
  let cwd = root

  for (const { name, text } of stage) {
    if (name === 'WORKDIR') {
      cwd = join(root, text)
      await mkdir(cwd, { recursive: true })
    } else if (name === 'COPY') {
      const sources = text.split(' ')
      const target = join(cwd, sources.pop()!)
      for (const path of context.filter((path) => sources.includes('.') || sources.includes(path))) {
        await cp(join(checkout, path), join(target, path), { recursive: true })
      }
    } else if (name === 'RUN') {
      await promisify(execFile)('sh', ['-c', moveBelow(root, text)], { cwd, env })
    } else {
      throw new Error(`${name} in the build stage is not supported without buildah`)
    }
  }
}

/** Runs the build stage, and copies from it what the last stage copies. */
export async function buildWithoutContainer(
  checkout: string,
  folder: string,
  setup: ContainerSetup,
): Promise<Launcher> {
  const [buildStage = [], lastStage = []] = await readStages(checkout)
  const buildRoot = join(folder, 'build-stage')
  const imageRoot = join(folder, 'last-stage')
  const textOf = (wanted: string): string => lastStage.find(({ name }) => name === wanted)!.text
  await runBuildStage(checkout, buildStage, buildRoot)

  const [, source = '', target = ''] = textOf('COPY').split(' ')
  await cp(join(buildRoot, source), join(imageRoot, target), { recursive: true, verbatimSymlinks: true })
  await cp(setup.configFolder, join(imageRoot, 'config'), { recursive: true })

  const assignments = moveBelow(imageRoot, textOf('ENV')).split(/\s+/)
  const imageEnv = Object.fromEntries(assignments.map((assignment) => assignment.split('=')))
  const entrypoint: string[] = JSON.parse(moveBelow(imageRoot, textOf('ENTRYPOINT')))
  return {
    commandLine: (words = JSON.parse(textOf('CMD'))) => [...entrypoint, ...words],
    env: { PATH: process.env.PATH, ...imageEnv, ...setup.env },
  }
}
