"""Load a page from loopback in headless Chromium, and print facts about it as JSON.

usage: browser.py [--screenshots DIRECTORY] [--until SELECTOR] URL VIEW...

A view is WIDTH-light or WIDTH-dark.  The output maps each view to its facts, and
its screenshot is DIRECTORY/VIEW.png, which ends after the element SELECTOR.
"""
import argparse
import base64
import fcntl
import json
import os
import signal
import subprocess
import tempfile
from pathlib import Path

TIMEOUT_S = 120

FACTS = '''({
    text: document.body.innerText,
    title: document.title,
    overflow: document.documentElement.scrollWidth - document.documentElement.clientWidth,
    background: getComputedStyle(document.body).backgroundColor,
    tags: [...new Set([...document.querySelectorAll('*')].map(e => e.localName))],
    lanes: [...document.querySelectorAll('.lane')].map(lane =>
        [...lane.children].filter(e => e.offsetWidth > 0).map(e => e.className)),
    labels: [...document.querySelectorAll('.axis span')].filter(e => e.offsetWidth > 0)
        .map(e => e.getBoundingClientRect()).map(({left, right}) => ({left, right})),
})'''


class Browser:
    """Speaks the DevTools protocol over the descriptors 3 and 4 of Chromium."""

    def __init__(self, profile):
        (its_input, self.requests), (replies, its_output) = os.pipe(), os.pipe()

        def connect():
            for number, fd in enumerate([fcntl.fcntl(fd, fcntl.F_DUPFD, 5)
                                         for fd in (its_input, its_output)], 3):
                os.dup2(fd, number)

        # No name resolves, so nothing is sent beyond loopback.  Chromium's
        # sandbox is not available to root.
        self.child = subprocess.Popen(
            ['chromium', '--headless', '--remote-debugging-pipe', '--disable-gpu',
             '--disable-background-networking', '--disable-component-update',
             '--no-proxy-server', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
             '--hide-scrollbars', f'--user-data-dir={profile}',
             *['--no-sandbox'] * (os.getuid() == 0)],
            preexec_fn=connect, close_fds=False, start_new_session=True,
            env={**os.environ, 'HOME': profile, 'TMPDIR': profile},
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        os.close(its_input)
        os.close(its_output)
        self.replies, self.pending, self.events, self.session = replies, b'', [], {}

    def close(self):
        os.killpg(self.child.pid, signal.SIGKILL)
        self.child.wait()

    def receive(self):
        while b'\0' not in self.pending:
            more = os.read(self.replies, 1 << 20)
            if not more:
                raise SystemExit('Chromium has exited')
            self.pending += more
        message, self.pending = self.pending.split(b'\0', 1)
        self.events.append(json.loads(message))
        return self.events[-1]

    def call(self, method, **params):
        request = {'id': 1, 'method': method, 'params': params, **self.session}
        os.write(self.requests, json.dumps(request).encode() + b'\0')
        while 'id' not in (reply := self.receive()):
            pass
        if 'error' in reply:
            raise SystemExit(f'{method}: {reply["error"]}')
        return reply['result']

    def seen(self, method):
        return [event['params'] for event in self.events if event.get('method') == method]

    def load(self, url):
        target = self.call('Target.createTarget', url='about:blank')
        self.session = self.call('Target.attachToTarget', flatten=True, **target)
        self.call('Network.enable')
        self.call('Page.enable')
        self.call('Page.navigate', url=url)
        while not self.evaluate("location.href != 'about:blank' && "
                                "document.readyState == 'complete'"):
            pass

    def evaluate(self, expression):
        reply = self.call('Runtime.evaluate', expression=expression, returnByValue=True)
        return reply['result']['value']

    def show(self, width, scheme):
        self.call('Emulation.setDeviceMetricsOverride', width=width, height=600,
                  deviceScaleFactor=1, mobile=False)
        self.call('Emulation.setEmulatedMedia',
                  features=[{'name': 'prefers-color-scheme', 'value': scheme}])
        requests = [sent['request']['url'] for sent in self.seen('Network.requestWillBeSent')]
        return {**self.evaluate(FACTS), 'requests': requests}

    def screenshot(self, width, until):
        height = self.evaluate(f'document.querySelector({json.dumps(until)})'
                               '.getBoundingClientRect().bottom + 16')
        clip = {'x': 0, 'y': 0, 'width': width, 'height': height, 'scale': 1}
        return base64.b64decode(self.call('Page.captureScreenshot', clip=clip,
                                          captureBeyondViewport=True)['data'])


def main():
    parser = argparse.ArgumentParser()
    parser.add_argument('--screenshots', type=Path)
    parser.add_argument('--until', default='body')
    parser.add_argument('url')
    parser.add_argument('views', nargs='+')
    options = parser.parse_args()
    for number in signal.SIGALRM, signal.SIGTERM:
        signal.signal(number, signal.default_int_handler)
    signal.alarm(TIMEOUT_S)
    facts = {}
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as profile:
        browser = Browser(profile)
        try:
            browser.load(options.url)
            for view in options.views:
                width, scheme = view.split('-')
                facts[view] = browser.show(int(width), scheme)
                if options.screenshots:
                    (options.screenshots / f'{view}.png').write_bytes(
                        browser.screenshot(int(width), options.until))
        finally:
            browser.close()
    print(json.dumps(facts))


if __name__ == '__main__':
    main()
