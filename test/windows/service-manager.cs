// Stand-ins for Windows APIs, so that the service host can run under Mono on Linux. The service
// host is the C# program that connects the Windows service manager to the server. The stand-in for
// the service manager reads one command per line and prints status changes. Named pipes are
// implemented as Unix sockets.
using System.Diagnostics;
using System.IO;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Threading;

namespace System.ServiceProcess
{
    public class ServiceBase
    {
        enum State { StartPending, Running, StopPending, Stopped }

        const int AcceptShutdown = 4;
        const int AcceptPreshutdown = 0x100;

        int acceptedCommands = 1;
        State state = State.StartPending;
        readonly ManualResetEvent stopped = new ManualResetEvent(false);

        public string ServiceName { get; set; }
        public bool CanShutdown
        {
            set { acceptedCommands = value ? acceptedCommands | AcceptShutdown : acceptedCommands & ~AcceptShutdown; }
        }
        protected EventLog EventLog { get { return new EventLog(); } }

        protected virtual void OnStart(string[] args) { }
        protected virtual void OnStop() { }
        protected virtual void OnShutdown() { }
        protected virtual void OnCustomCommand(int command) { }

        // As on Windows, this call is rejected unless the service is starting or stopping.
        public void RequestAdditionalTime(int ms)
        {
            if (state != State.StartPending && state != State.StopPending)
                throw new InvalidOperationException("no operation is pending");
        }

        public void Stop()
        {
            State before = state;
            Become(State.StopPending);
            try { OnStop(); }
            catch (Exception e)
            {
                Console.WriteLine("StopFailed: " + e.Message.Replace("\n", " "));
                Become(before);
                throw;
            }
            Become(State.Stopped);
        }

        public static void Run(ServiceBase service)
        {
            service.Become(State.StartPending);
            try { service.OnStart(new string[0]); }
            catch (Exception e)
            {
                Console.WriteLine("StartFailed: " + e.Message.Replace("\n", " "));
                service.Become(State.Stopped);
                return;
            }
            service.Become(State.Running);
            new Thread(service.Obey) { IsBackground = true }.Start();
            service.stopped.WaitOne();
        }

        void Obey()
        {
            for (string order; (order = Console.ReadLine()) != null;)
            {
                if (order == "stop") Stop();
                else if (order == "preshutdown" && (acceptedCommands & AcceptPreshutdown) != 0) OnCustomCommand(15);
                else if (order == "shutdown" && (acceptedCommands & AcceptShutdown) != 0) OnShutdown();
                else Console.WriteLine("not accepted: " + order);
            }
        }

        void Become(State next)
        {
            state = next;
            Console.WriteLine(next);
            if (next == State.Stopped) stopped.Set();
        }
    }
}

namespace System.Diagnostics
{
    public class EventLog
    {
        public void WriteEntry(string text, EventLogEntryType type)
        {
            Console.WriteLine(type + ": " + text.Replace("\n", " "));
        }
        public static bool SourceExists(string name) { return true; }
        public static void CreateEventSource(string name, string log) { }
    }
}

namespace System.IO.Pipes
{
    public class NamedPipeClientStream : Stream
    {
        readonly string name;
        readonly Socket socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);

        public NamedPipeClientStream(string name) { this.name = name; }

        // On Linux, Node.js creates a socket with the pipe's name in the server's directory.
        public void Connect(int ms)
        {
            try { socket.Connect(new Place(@"\\.\pipe\" + name)); }
            catch (SocketException) { throw new System.TimeoutException(); }
        }

        public override int Read(byte[] bytes, int at, int length)
        {
            try { return socket.Receive(bytes, at, length, SocketFlags.None); }
            catch (SocketException e) { throw new IOException(e.Message); }
        }
        public override void Write(byte[] bytes, int at, int length) { socket.Send(bytes, at, length, SocketFlags.None); }
        protected override void Dispose(bool disposing) { socket.Close(); }

        public override bool CanRead { get { return true; } }
        public override bool CanSeek { get { return false; } }
        public override bool CanWrite { get { return true; } }
        public override long Length { get { throw new NotSupportedException(); } }
        public override long Position { get; set; }
        public override void Flush() { }
        public override long Seek(long offset, SeekOrigin origin) { throw new NotSupportedException(); }
        public override void SetLength(long value) { throw new NotSupportedException(); }
    }

    class Place : EndPoint
    {
        readonly string path;

        public Place(string path) { this.path = path; }
        public override AddressFamily AddressFamily { get { return AddressFamily.Unix; } }
        public override SocketAddress Serialize()
        {
            byte[] bytes = Encoding.UTF8.GetBytes(path);
            SocketAddress address = new SocketAddress(AddressFamily.Unix, 2 + bytes.Length + 1);
            for (int i = 0; i < bytes.Length; i++) address[2 + i] = bytes[i];
            return address;
        }
    }
}
