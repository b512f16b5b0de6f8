import { expect, test } from 'vitest'
import { isHtml, scriptUrlsIn } from './judge-response.ts'

test.each([
  ['<script type="module" crossorigin src="/assets/index-1.js"></script>', ['/assets/index-1.js']],
  ["<SCRIPT defer SRC='main.js?v=1&amp;b=2'></SCRIPT><script src=../a.js></script>", ['/app/main.js?v=1&b=2', '/a.js']],
  ['<base href="/static/"><script src="main.js"></script>', ['/static/main.js']],
  ['<script src="https://shop.test/a.js"></script><script src="/a.js"></script>', ['/a.js']],
  ['<script src="https://cdn.test/a.js"></script><script src="//shop.test:9000/a.js"></script>', []],
  ['<base href="https://cdn.test/"><script src="main.js"></script>', []],
  ['<!-- <script src="/old.js"></script> --><template><script src="/later.js"></script></template>', []],
  ['<script>document.write("<script src=/a.js>")</script>', []],
  ['<script type="text/plain" src="/consent.js"></script><script data-src="/lazy.js" src=""></script>', []],
])('%s loads %j', (html, paths) => {
  const page = new URL('https://shop.test/app/')
  expect(scriptUrlsIn(html, page)).toEqual(paths.map((path) => `https://shop.test${path}`))
})

test('only a body that begins with a tag is HTML', () => {
  expect(['\n<!doctype html>', '<html>', 'const a = "<html>"', '<?xml', ''].map(isHtml)).toEqual([
    true,
    true,
    false,
    false,
    false,
  ])
})
