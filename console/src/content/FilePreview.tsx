import { File } from 'lucide';
import { useState } from 'preact/hooks';
import { send } from '../api/client';
import type { ContentInfo } from '../api/schema';
import { visible } from '../format';
import { useTask } from '../state/useCall';
import { text } from '../text';
import { Loaded } from '../ui/Loaded';
import { Empty } from '../ui/layout';

const MAX_IMAGE_BYTES = 20_000_000;
const MAX_TEXT_BYTES = 64_000;

interface Props {
  url: string;
  info: ContentInfo;
}

async function readStart({ url, info }: Props, signal: AbortSignal) {
  const response = await send(url, { headers: { Range: `bytes=0-${MAX_TEXT_BYTES - 1}` }, signal });
  // The start may end within a character, which a streaming decoder holds back.
  const content = new TextDecoder(info.mediaType.split('charset=')[1]).decode(await response.arrayBuffer(), { stream: true });
  return { content: content.replace(/\r\n?/g, '\n').replace(/[^\n\t]+/g, visible) };
}

function TextPreview(props: Props) {
  const start = useTask(props.url, (signal) => readStart(props, signal));
  return (
    <Loaded query={start}>
      {({ content }) => (
        <>
          {/* biome-ignore lint/a11y/noNoninteractiveTabindex: a box that scrolls must be reachable by keyboard */}
          <section class="preview" tabIndex={0} aria-label={text.content.preview(visible(props.info.name))}>
            <pre>{content}</pre>
          </section>
          {Number(props.info.sizeBytes) > MAX_TEXT_BYTES && (
            <footer>
              <small>{text.content.cutOff(MAX_TEXT_BYTES)}</small>
            </footer>
          )}
        </>
      )}
    </Loaded>
  );
}

/**
 * Shows an image, a PDF file or the start of a text, or plays audio. None can reach the console: HTML is shown as its source, an img
 * element runs no script of an SVG, and a PDF file is opened by the browser's own viewer. That viewer does not work in a sandboxed frame,
 * but the peer forbids the browser to take the file for anything else.
 */
export function FilePreview({ url, info }: Props) {
  const [isBroken, setBroken] = useState(false);
  if (info.sizeBytes === '0') return <Empty icon={File}>{text.content.emptyFile}</Empty>;
  if (info.mediaType.startsWith('text/') || info.mediaType === 'application/json') return <TextPreview url={url} info={info} />;
  // A browser without a viewer would download the file.
  if (info.mediaType === 'application/pdf' && navigator.pdfViewerEnabled)
    return <iframe class="document" src={`${url}#navpanes=0&view=FitH`} title={text.content.preview(visible(info.name))} />;
  if (info.mediaType.startsWith('audio/') && !isBroken) {
    return (
      <div class="preview">
        {/* biome-ignore lint/a11y/useMediaCaption: a stored file comes without captions */}
        <audio
          controls
          preload="metadata"
          src={url}
          aria-label={text.content.preview(visible(info.name))}
          onError={() => setBroken(true)}
        />
      </div>
    );
  }
  if (!info.mediaType.startsWith('image/') || Number(info.sizeBytes) > MAX_IMAGE_BYTES || isBroken)
    return <Empty icon={File}>{text.content.noPreview}</Empty>;
  return (
    <div class="preview">
      <img src={url} alt={text.content.preview(visible(info.name))} onError={() => setBroken(true)} />
    </div>
  );
}
