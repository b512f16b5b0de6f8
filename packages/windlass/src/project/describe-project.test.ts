import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { checkStack } from '@windlass/stack/load-stack'
import { describe, expect, onTestFinished, test } from 'vitest'
import { projectSourceLines } from '../commands/authoring/init.ts'
import { describeDapp } from './describe-dapp.ts'
import { describeProcfile } from './describe-procfile.ts'

type Files = Readonly<Record<string, string>>

function projectWith(files: Files): string {
  const root = mkdtempSync(join(tmpdir(), 'project-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true })
    writeFileSync(join(root, name), text)
  }
  return root
}

async function check(text: string) {
  const { problems, stacks } = await checkStack({ path: '/project/windlass.yaml', readFile: async () => text })
  // Every ingress on one machine gets a standing warning about rate limits.
  return { problems: problems.filter(({ isStanding }) => !isStanding), components: Object(stacks[0]?.components) }
}

async function fromProcfile(files: Files) {
  const directory = projectWith({ Procfile: 'web: npm start', ...files })
  const described = describeProcfile(join(directory, 'Procfile'), { directory, available: {} })
  return { ...described, ...(await check(described.text)) }
}

describe('a Procfile', () => {
  test('becomes a routed service, a migration and workers', async () => {
    const line = `node "my server.js" --port \${PORT:-3000} # it's: [on]`
    const { problems, components, text } = await fromProcfile({
      Procfile: `\ufeff# ours\r\nweb: ${line}\r\nrelease:knex migrate\r\n\r\nMail_Worker: a\r\n2nd: b\r\ndb: c\r\nconsole: node\r\n`,
      'package.json': '{ "scripts": { "build": "tsc" }, "dependencies": { "pg": "8" } }',
      'pnpm-lock.yaml': '',
      'src/migrations/1.js': '',
    })
    expect(problems).toEqual([])
    expect(Object.keys(components)).toEqual(['db', 'release', 'mail-worker', 'process-2nd', 'db-2', 'web', 'entry'])
    expect(components).toMatchObject({
      db: { preset: 'postgres' },
      release: {
        kind: 'job',
        before: ['mail-worker', 'process-2nd', 'db-2', 'web'],
        retries: 0,
      },
      web: {
        run: ['bash', '-c', line],
        prepare: [
          ['pnpm', 'install', '--frozen-lockfile'],
          ['pnpm', 'run', 'build'],
        ],
        env: { PORT: '$(WINDLASS_HTTP_PORT)', DATABASE_URL: '$(DB_URL)' },
      },
      entry: { routes: [{ component: 'web' }] },
    })
    expect(components['mail-worker'].env).toEqual({ DATABASE_URL: '$(DB_URL)', NODE_ENV: 'production' })
    const withConsole = await check(text.replace(/^ {2}# /gm, '  '))
    expect(withConsole.components.console.run).toEqual(['bash', '-c', 'node'])
  })

  test('runs its release for every change, and only suggests `rerunOn`', async () => {
    const files = { Procfile: 'release: make', 'src/migrations/1.js': '', 'package.json': '{}', 'yarn.lock': '' }
    const { problems, components, text } = await fromProcfile(files)
    expect(problems).toEqual([])
    expect(components.release.rerunOn).toBeUndefined()
    expect(text).toContain('# rerunOn: [src/migrations, yarn.lock]')
  })

  test.each([
    ['HOT_WALLET_PRIVATE_KEY', undefined, 'looks like a signing key'],
    ['JWT_PRIVATE_KEY', 'side-by-side', 'two versions of web run at once'],
  ])('with %s is replaced by %s', async (name, replace, remark) => {
    const { components, remarks } = await fromProcfile({ '.env': `${name}=hidden` })
    expect([components.web.replace, remarks.join()]).toEqual([replace, expect.stringContaining(remark)])
  })

  test('runs in production mode, unless its .env says otherwise', async () => {
    const files = { 'package.json': '{}', 'Gemfile.lock': '', '.env.example': 'NODE_ENV=development' }
    const { web } = (await fromProcfile({ ...files, '.env': 'RAILS_ENV=staging' })).components
    expect(web.env).toMatchObject({ NODE_ENV: 'production', RACK_ENV: 'production' })
    expect(Object.keys(web.secretEnv)).toEqual(['RAILS_ENV'])
  })

  test('names the values that only .env.local has, and the ignored paths that may hold data', async () => {
    const ignored = ['uploads/a.png', 'dist/a.js', 'node_modules/a/a.js', 'out.log']
    const directory = projectWith({
      ...Object.fromEntries(ignored.map((name) => [name, ''])),
      Procfile: 'web: a',
      '.gitignore': 'uploads\ndist\nnode_modules\n*.log\n.env*',
      '.env': 'SAME=1\nOTHER=1',
      '.env.local': 'SAME=1\nOTHER=2\nONLY=3',
    })
    const { remarks } = describeProcfile(join(directory, 'Procfile'), { directory, available: {} })
    expect(remarks.join()).toMatch(/beside the stack file: OTHER, ONLY\..*what Git ignores: uploads\. /)
  })

  test('with lib/pq connects without TLS', async () => {
    const { problems, components } = await fromProcfile({ 'go.mod': 'require github.com/lib/pq v1.12.3' })
    expect([problems, components.web.env.DATABASE_URL]).toEqual([
      [],
      expect.stringMatching(/postgres\?sslmode=disable$/),
    ])
  })

  test.each(['Procfile', '.env'])('is refused if its %s is too large', async (name) => {
    await expect(fromProcfile({ [name]: 'A=1\n'.repeat(300_000) })).rejects.toThrow(/is larger than \d+ KiB/)
  })

  describe('without a release', () => {
    const manifest = (scripts: object) => JSON.stringify({ scripts, dependencies: { pg: '8' } })
    const files = { 'package.json': manifest({ migrate: 'postgrator' }), 'migrations/1.sql': '' }

    test('migrates the new database with the script of package.json', async () => {
      const { problems, components, remarks } = await fromProcfile(files)
      expect(problems).toEqual([])
      expect(components.release).toMatchObject({ run: ['bash', '-c', 'npm run migrate'], retries: 0 })
      expect(remarks.join()).toContain('`npm run migrate` migrates the new database')
    })

    test('says that the database stays empty if no script is known', async () => {
      const { components, remarks } = await fromProcfile({ ...files, 'package.json': manifest({}) })
      expect(components.release).toBeUndefined()
      expect(remarks.join()).toContain('Add `release: COMMAND` to the Procfile')
    })

    test('leaves the migration to a process that runs it at its start', async () => {
      const { components, remarks } = await fromProcfile({ ...files, Procfile: 'web: npm run migrate && npm start' })
      expect(components.release).toBeUndefined()
      expect(remarks.join()).not.toContain('new database is empty')
    })
  })

  test('also covers the migrations of later Django apps', async () => {
    const { text } = await fromProcfile({ Procfile: 'release: a', 'manage.py': '', 'shop/migrations/1.py': '' })
    expect(text).toContain('# rerunOn: ["*/migrations"]')
  })

  test.each([
    [{ 'package.json': '{}', 'package-lock.json': '' }, 'npm ci --include=dev'],
    [{ 'package.json': '{}', 'yarn.lock': '' }, 'yarn install --frozen-lockfile --production=false'],
    [{ 'package.json': '{}', 'yarn.lock': '__metadata:\n' }, 'yarn install --immutable'],
    [{ 'requirements.txt': '' }, '.venv/bin/pip install -r requirements.txt'],
  ])('with %j is installed by %s', async (files, command) => {
    expect((await fromProcfile(files)).components.web.prepare.at(-1).join(' ')).toBe(command)
  })

  test('gets the values of .env from there, and fills the gaps with those of the example that are no secret', async () => {
    const { problems, components, text, remarks } = await fromProcfile({
      '.env.example': [
        `PORT=3000\nWORKERS=4\nDEBUG=true\nHOME_URL=http://localhost:3000\nLOGIN_URL=\${HOME_URL}/in\nOPTIONAL=\nAPI_TOKEN=`,
        'SESSION_SECRET=hidden\nAPP_KEY=hidden\nMAIL=smtp://me:hidden@mail\nNODE=https://node/v2/hidden0123456789abcdef',
      ].join('\n'),
      '.env': 'API_TOKEN=hidden\nWORKERS=hidden\nEXTRA=hidden',
    })
    expect(problems).toEqual([])
    expect(text + remarks.join()).not.toContain('hidden')
    expect(components.web.env).toEqual({
      DEBUG: 'true',
      HOME_URL: 'http://localhost:3000',
      LOGIN_URL: '$(HOME_URL)/in',
      PORT: '$(WINDLASS_HTTP_PORT)',
    })
    const secrets = ['API_TOKEN', 'APP_KEY', 'EXTRA', 'MAIL', 'NODE', 'SESSION_SECRET', 'WORKERS']
    expect(Object.keys(components.web.secretEnv).toSorted()).toEqual(secrets)
    expect(components.entry.listen.http).toBe(3000)
    expect(remarks).toContain('These variables have no value, and are commented out: OPTIONAL.')
  })

  test('never reaches an existing PostgreSQL', async () => {
    const production = 'postgres://me:hidden@production/shop'
    const { problems, components, text } = await fromProcfile({
      '.env.example': 'UNUSED=\nASYNC_URL=postgresql+asyncpg://localhost/shop',
      '.env': `DATABASE_URL=${production}\nDIRECT_URL=${production}\nTEST_DATABASE_URL=${production}\nPGHOST=production\nDB_PASSWORD=hidden`,
    })
    expect(problems).toEqual([])
    expect(text).not.toContain('hidden')
    expect(components.web).toMatchObject({ secretEnv: {}, files: ['!.env', '!.env.local'], needs: ['db'] })
    expect(components.web.secrets).toEqual({})
    expect(components.web.env).toEqual({
      DATABASE_URL: '$(DB_URL)',
      DIRECT_URL: '$(DB_URL)',
      ASYNC_URL: 'postgresql+asyncpg://postgres:$(DB_PASSWORD)@$(DB_HOST):$(DB_PORT)/postgres',
      PGHOST: '$(DB_HOST)',
      PORT: '$(WINDLASS_HTTP_PORT)',
    })
  })

  test('leaves the address of another database as one gap', async () => {
    const { problems, text } = await fromProcfile({
      Procfile: 'web: a\nrelease: b',
      '.env': 'DATABASE_URL=mysql://production/shop',
    })
    const line = text.split('\n').findIndex((one) => one.includes('<fill in')) + 1
    expect(problems).toMatchObject([{ line, path: 'components.release.env.DATABASE_URL' }])
  })

  test.each([
    ['web: a\nnpm start', /Procfile:2:1: is not a process/],
    ['web: a\nweb: b', /Procfile:2:1: defines `web` a second time/],
    ['console: node', /has no process/],
  ])('with %j is refused', async (Procfile, message) => {
    await expect(fromProcfile({ Procfile })).rejects.toThrow(message)
  })
})

describe('a dapp', () => {
  async function fromDapp(files: Files) {
    const directory = projectWith(files)
    const { text } = describeDapp(directory, { directory, available: {} })
    const { problems } = await check(text)
    for (const { line = 0 } of problems) expect(text.split('\n')[line - 1]).toContain('<fill in')
    const filled = await check(text.replace(/run: <fill in .*/g, 'run: [mine]').replace(/<fill in .*/, 'mine'))
    expect(filled.problems).toEqual([])
    return { gaps: problems.map(({ path }) => path), components: filled.components }
  }

  test('in a workspace lacks only the commands that no script names', async () => {
    const { gaps, components } = await fromDapp({
      'package-lock.json': '',
      'packages/chain/foundry.toml': '',
      'packages/chain/src/Book.sol': '',
      'api/package.json': '{ "scripts": { "start": "node ." }, "dependencies": { "pg": "8" } }',
      'api/migrations/1.js': '',
      'api/.env.example': 'RPC_URL=https://mainnet\nSESSION_SECRET=sample',
      'apps/shop/package.json': '{}',
      'apps/shop/vite.config.ts': '',
    })
    expect(gaps).toEqual(['components.contracts.run', 'components.migrate.run'])
    expect(components).toMatchObject({
      contracts: { directory: '/project/packages/chain', prepare: [['forge', 'build']], rerunOn: ['src'] },
      migrate: { needs: ['node', 'db'], retries: 0 },
      api: {
        run: ['npm', 'run', 'start'],
        env: { RPC_URL: 'http://$(NODE_HOST):$(NODE_PORT)', CONTRACT_ADDRESS: '$(contracts.address)' },
        secretEnv: { SESSION_SECRET: 'env-session-secret' },
      },
      web: { directory: '/project/apps/shop', env: { VITE_CONTRACT_ADDRESS: '$(contracts.address)' } },
      entry: { routes: [{ path: '/api', component: 'api' }, { component: 'web' }] },
    })
  })

  test('whose backend is Hardhat has no API', async () => {
    const files = { 'backend/package.json': '{}', 'backend/hardhat.config.ts': '', 'frontend/package.json': '{}' }
    const { gaps, components } = await fromDapp(files)
    expect(gaps).toEqual(['components.contracts.run', 'components.web.run'])
    expect(Object.keys(components)).toEqual(['node', 'contracts', 'web', 'entry'])
  })

  test('whose frontend is a plain page serves a copy of it, with the address of the contract in a file', async () => {
    const { gaps, components } = await fromDapp({ 'foundry.toml': '', 'frontend/index.html': '' })
    expect(gaps).toEqual(['components.contracts.run'])
    expect(components.web).toMatchObject({ directory: '/project/frontend' })
    expect(components.web.prepare).toEqual([['sh', '-c', 'printf %s "$CONTRACT_ADDRESS" >contract-address.txt']])
    expect(components.web.run.slice(0, 4)).toEqual(['caddy', 'file-server', '--root', '.'])
  })

  test('without any known folder asks for that of the contracts', async () => {
    expect((await fromDapp({})).gaps).toEqual(['components.contracts.directory', 'components.contracts.run'])
  })
})

test('each known file is listed with its command, but none of an installed package', () => {
  const names = [
    'Procfile',
    'compose.yaml',
    'charts/shop/Chart.yaml',
    'chain/hardhat.config.ts',
    'lib/foundry.toml',
    'vendor/Procfile',
  ]
  expect(projectSourceLines(projectWith(Object.fromEntries(names.map((name) => [name, '']))), 'windlass.yaml')).toEqual(
    [
      '  Procfile: windlass init --from Procfile',
      '  compose.yaml: windlass init --from .',
      '  charts/shop/Chart.yaml: windlass init --from ./charts/shop',
      '  chain/hardhat.config.ts: windlass init --from dapp',
    ],
  )
})
